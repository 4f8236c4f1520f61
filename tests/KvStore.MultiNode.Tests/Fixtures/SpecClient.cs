using System.Text;
using KvStore.Commands;
using KvStore.Node.Clients;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.MultiNode.Tests.Fixtures;

/// <summary>A client without a socket: it Tells the store the batches that a connection would.</summary>
internal sealed class SpecClient(ActorSystem system)
{
    private static readonly RequestLimits Limits = RequestLimits.Default;

    /// <summary>The replies to some lines of text, as <c>nc</c> would print them.</summary>
    public Task<string> TalkAsync(string lines) => TalkAsync(lines, new ClientSession(1, "spec", "spec", 0));

    /// <summary>Subscribes with a line of text; what comes is read from the queue that it returns.</summary>
    public async Task<SpecMessages> SubscribeAsync(string line)
    {
        var messages = new SpecMessages();
        await TalkAsync(line, new ClientSession(2, "subscriber", "spec", 0) { Pushes = messages });
        return messages;
    }

    private async Task<string> TalkAsync(string lines, ClientSession session)
    {
        var batch = new Batch(session);
        new RequestParser(Limits, StoreCommands.Table).Parse(Encoding.UTF8.GetBytes(lines), batch.Commands);
        var replies = new StringBuilder();
        BatchStatus status;
        do
        {
            var executed = batch.NextRun();
            system.ActorSelection("/user/node/store").Tell(batch, ActorRefs.NoSender);
            status = await executed.WaitAsync(SpecNode.Patience);
            replies.Append(Encoding.UTF8.GetString(batch.Commands.Output.Written));
            batch.Commands.Output.Clear();
        }
        while (status == BatchStatus.OutputFull);
        return replies.ToString();
    }

    private sealed class Batch(ClientSession session) : ClientBatch(Limits)
    {
        private TaskCompletionSource<BatchStatus> _executed = new();

        public override ClientSession Session { get; } = session;

        public Task<BatchStatus> NextRun() =>
            (_executed = new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

        public override void OnExecuted(BatchStatus status) => _executed.SetResult(status);
    }
}

/// <summary>The messages that a subscriber without a socket was sent.</summary>
internal sealed class SpecMessages() : PushQueue(maxBytes: 1 << 30)
{
    private readonly List<string> _lines = [];
    private volatile TaskCompletionSource? _next;

    /// <summary>Completes as soon as the next message has been delivered.</summary>
    public Task NextAsync()
    {
        // In this order, since only the first message after a read wakes anybody.
        _next = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Read();
        return _next.Task.WaitAsync(SpecNode.Patience);
    }

    /// <summary>All lines so far.</summary>
    public IReadOnlyList<string> Read()
    {
        BeginTaking();
        while (TryTake(out var message))
            _lines.Add(Encoding.UTF8.GetString(message).TrimEnd('\n'));
        return _lines;
    }

    public override void CutOff()
    {
        // It has no connection.
    }

    protected override void Wake() => _next?.TrySetResult();
}
