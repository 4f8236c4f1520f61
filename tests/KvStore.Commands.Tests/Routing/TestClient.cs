using System.Text;
using KvStore.Commands.Sessions;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Commands.Tests.Routing;

/// <summary>A connection to a node of <see cref="TestGroups"/>.</summary>
internal sealed class TestClient
{
    private readonly TestGroups _groups;
    private readonly TestHost _host;
    private readonly CommandBatch _batch = new(RequestLimits.Default);
    private readonly StringBuilder _output = new();
    private RequestParser? _parser;

    public TestClient(TestGroups groups, TestHost host)
    {
        (_groups, _host) = (groups, host);
        var sessions = host.Store.ServerInfo.Sessions;
        sessions.Add(Session = TestStore.Connect(sessions.Max(static session => session.Id) + 1));
        Lines("CONSISTENCY CONDITIONAL leader");
    }

    public ClientSession Session { get; }

    public bool IsWaiting { get; private set; }

    public void Join(MemoryBudget budget) => _batch.Output.Claim = new ReplyClaim(budget, _batch, Session);

    /// <summary>Sends lines of text as one pipeline, and returns the replies with blanks between the lines.</summary>
    public string Lines(params string[] commands) => Begin(commands).AwaitLines();

    /// <summary>Sends commands in RESP as one pipeline, and returns the replies with blanks for line ends.</summary>
    public string Resp(params string[] commands) =>
        Send(string.Concat(commands.Select(static command => TestStore.Encode(command.Split(' '))))).AwaitLines();

    /// <summary>Sends bytes, which may end in the middle of a request, without waiting for the replies.</summary>
    public TestClient BeginRaw(string input) => Send(input);

    /// <summary>Sends lines of text without waiting for the replies.</summary>
    public TestClient Begin(params string[] commands) => Send(string.Join('\n', commands) + "\n");

    public string AwaitLines() => OnOneLine(AwaitRaw());

    public string AwaitRaw()
    {
        _groups.RunUntil(() => !IsWaiting);
        var replies = _output.ToString();
        _output.Clear();
        return replies;
    }

    /// <summary>Takes the messages that were pushed to it, with blanks for line ends.</summary>
    public string TakePushes()
    {
        var pushes = new StringBuilder();
        while (Session.Pushes!.TryTake(out var message))
            pushes.Append(Encoding.Latin1.GetString(message));
        return OnOneLine(pushes.ToString());
    }

    /// <summary>Closes the connection as the gateway does: after its batch has come back.</summary>
    public void Close()
    {
        Session.IsGone = true;
        _host.Turn(() => _host.Store.Parts.Blocked.Check(Session));
        _groups.RunUntil(() => !IsWaiting);
        _host.Turn(() => _host.Store.Parts.Connections.End(Session));
    }

    private static string OnOneLine(string text) => text.ReplaceLineEndings(" ").TrimEnd();

    private TestClient Send(string input)
    {
        IsWaiting.ShouldBeFalse();
        _batch.Reset();
        var bytes = Encoding.Latin1.GetBytes(input);
        (_parser ??= new(RequestLimits.Default, StoreCommands.Table)).Parse(bytes, _batch).ShouldBe(bytes.Length);
        // A parser that has seen RESP answers lines of text in RESP too.
        _parser = _batch.HasMoreInput ? _parser : null;
        IsWaiting = true;
        _host.Turn(() => _host.Execute(_batch, Session, OnExecuted));
        return this;
    }

    private void OnExecuted(BatchStatus status)
    {
        _output.Append(Encoding.Latin1.GetString(_batch.Output.Written));
        _batch.Output.Clear();
        IsWaiting = status == BatchStatus.OutputFull;
        if (Session.Continuation is IOutsideWork { IsOver: false } work)
            work.Run();
        if (IsWaiting)
            _host.Execute(_batch, Session, OnExecuted);
    }
}
