using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Commands.Users;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Settings;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Protocol.Resp;
using KvStore.Serving.Dispatch;
using KvStore.Serving.Messaging;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Slices;
using KvStore.Serving.Sessions;
using KvStore.Serving.Users;
using KvStore.Serving.Views;

namespace KvStore.Commands.Tests;

/// <summary>
/// A store with one connection to it: bytes in, bytes out, as Latin-1 so that any byte can be written in a test.
/// </summary>
internal sealed class TestStore : IDisposable
{
    public const long StartMs = 1_795_000_000_000;

    /// <summary>KV_ALL_COLD=1 gives each lone store without settings of its own only cold values.</summary>
    private static readonly bool AreAllCold = Environment.GetEnvironmentVariable("KV_ALL_COLD") == "1";

    private readonly RequestParser _parser;
    private readonly RequestParser _lineParser;
    private readonly CommandBatch _batch;
    private byte[] _input = [];

    public TestStore(
        RequestLimits? limits = null,
        ReplicaSettings? settings = null,
        IScripts? scripts = null,
        IReadOnlyDictionary<string, UserRules>? users = null,
        Replica? replica = null,
        CommandTable? table = null,
        MemoryBudget? memory = null,
        int databases = 16)
    {
        table ??= StoreCommands.Table;
        Limits = limits ?? RequestLimits.Default;
        settings ??= AreAllCold ? ColdFolder.AllCold : new();
        Replica = replica ?? new Replica(settings, incarnation: new(7), hashSeed: 7, member: "node-1");
        if (replica is null)
            Replica.Advance(StartMs);
        if (replica is null && settings.ValuesInMemoryBytes > 0)
            (Folder = new(Replica)).Drain();
        ServerInfo = new TestServerInfo();
        Channels = new TestChannels();
        Session = Connect(3);
        ServerInfo.Sessions.Add(Session);
        var shown = new ReplicaViews(Replica, databases);
        var views = new CommandViews
        {
            Databases = shown.Databases,
            Time = Time,
            Settings =
            [
                .. ServerInfo.Settings,
                NotificationSetting.Of(() => Notifier!.Events, e => Notifier!.Events = e),
            ],
            Server = ServerInfo,
            Users = new UserAccounts(
                table.Whole, users ?? ConfiguredUsers.None, Replica.Definitions, ServerInfo),
            Cluster = ServerInfo.Cluster,
            Data = ServerInfo.Data,
            Snapshots = ServerInfo.Snapshots,
            Replica = Replica,
            Scripts = scripts ?? new TestScripts(),
            Subscriptions = Channels.Subscriptions,
        };
        Parts = new CommandParts(table, views, Limits) { Memory = memory ?? new() };
        Dispatcher = new CommandDispatcher(Parts);
        Channels.Subscriptions.Pushed = Parts.Ready.Wake;
        KeyEvents = new SharedKeyEvents(new PeerLinks(() => Replica.ElapsedMs, 1024, 1024), Replica);
        Notifier = new KeyspaceNotifier(Parts, Channels.Subscriptions, Replica, KeyEvents) { Events = default };
        _ = new MonitorFeed(Parts.Executor, Channels.Subscriptions);
        _parser = new RequestParser(Limits, table);
        _lineParser = new RequestParser(Limits, table);
        _batch = new CommandBatch(Limits);
    }

    public RequestLimits Limits { get; }

    /// <summary>Null unless it is a lone store with cold values.</summary>
    public ColdFolder? Folder { get; }

    public TestTime Time { get; } = new();

    public Replica Replica { get; }

    public TestServerInfo ServerInfo { get; }

    public CommandParts Parts { get; }

    public CommandDispatcher Dispatcher { get; }

    public RemovalRunner Removals => Parts.Slices;

    public TestChannels Channels { get; }

    public KeyspaceNotifier Notifier { get; }

    public SharedKeyEvents KeyEvents { get; }

    public ClientSession Session { get; }

    public CommandBatch Batch => _batch;

    public bool IsClosed { get; private set; }

    public bool IsSuspended { get; private set; }

    /// <summary>A session that messages can be sent to.</summary>
    public static ClientSession Connect(long id, int maxBytes = int.MaxValue) =>
        new(id, "10.0.0.9:5000", "10.0.0.1:6100", StartMs) { Pushes = new TestPushes(maxBytes) };

    /// <summary>Makes the replica a cluster of one. Only a replica that serves expires keys by itself.</summary>
    public void Serve()
    {
        Replica.MemberUp(Replica.Member);
        Replica.Tick();
    }

    /// <summary>Publishes these events of keys.</summary>
    public void Notify(string letters)
    {
        KeyspaceEvents.TryParse(letters, out var events).ShouldBeTrue();
        Notifier.Events = events;
    }

    /// <summary>
    /// Sends bytes as they stand and returns all replies. Lines that end in LF come as from a connection that sends
    /// nothing else, and are answered in text, whatever was sent before.
    /// </summary>
    public string Send(string input)
    {
        var areLines = input.Length > 0 && char.IsAsciiLetter(input[0]) && input[^1] == '\n'
            && !input.Contains("\r\n", StringComparison.Ordinal);
        var parser = areLines ? _lineParser : _parser;
        _input = [.. _input, .. Encoding.Latin1.GetBytes(input)];
        var output = new StringBuilder();
        while (_input.Length > 0 && !IsClosed && !IsSuspended)
        {
            _input = _input[parser.Parse(_input, _batch)..];
            output.Append(Execute());
        }
        return output.ToString();
    }

    /// <summary>Sends text lines as another connection does, of commands that don't wait.</summary>
    public string SendAs(ClientSession session, string input, bool closes = false)
    {
        var batch = new CommandBatch(Limits);
        new RequestParser(Limits, StoreCommands.Table).Parse(Encoding.Latin1.GetBytes(input), batch);
        var status = Dispatcher.Run(batch, session);
        while (session.Wait is not null && Folder?.Settle() == true)
            status = Dispatcher.Run(batch, session);
        status.ShouldBe(closes ? BatchStatus.Close : BatchStatus.Done);
        return Encoding.Latin1.GetString(batch.Output.Written);
    }

    /// <summary>
    /// Has the store run a suspended batch again, and what the client sent behind it.
    /// </summary>
    public string Resume()
    {
        IsSuspended.ShouldBeTrue();
        var replies = Execute();
        return IsSuspended ? replies : replies + Send("");
    }

    /// <summary>Parks the suspended batch as the store does; true if its wait is over.</summary>
    public bool MayResume()
    {
        if (!Parts.Ready.Parked.Contains(Session))
            Parts.Ready.Park(Session, static () => { });
        Parts.Ready.Signals.OnTick();
        return Parts.Ready.RunNext();
    }

    private string Execute()
    {
        var output = new StringBuilder();
        BatchStatus status;
        bool hasRemoved, hasRead;
        do
        {
            status = Dispatcher.Run(_batch, Session);
            output.Append(Encoding.Latin1.GetString(_batch.Output.Written));
            _batch.Output.Clear();
            (Session.Continuation as IOutsideWork)?.Run();
            hasRemoved = Removals.HasWork && Session is not { Wait: null, Continuation: null };
            while (hasRemoved && Removals.HasWork)
                Removals.RunSlice();
            Folder?.Drain();
            for (hasRead = false; Folder?.Settle() == true;)
                hasRead = Session.Wait is { IsOver: true };
        }
        while (status == BatchStatus.OutputFull || hasRemoved || hasRead);
        IsClosed = status == BatchStatus.Close;
        IsSuspended = status == BatchStatus.Suspended;
        if (!IsSuspended)
            _batch.Reset();
        return output.ToString();
    }

    /// <summary>Sends one command as RESP.</summary>
    public string Resp(params string[] arguments) => Send(Encode(arguments));

    public static string Encode(params string[] arguments) => TestRequest.Encode(arguments);

    public void Dispose() => Replica.Dispose();
}

internal sealed class TestServerInfo : IServerInfo
{
    public List<ClientSession> Sessions { get; } = [];

    public List<string> Failures { get; } = [];

    public List<ClientSession> Disconnected { get; } = [];

    /// <summary>What the node would say and change: a port, and a limit of memory.</summary>
    public IReadOnlyList<Setting> Settings =>
    [
        Setting.Fixed("port", "6100"),
        Setting.Fixed("appendonly", "no"),
        Setting.Memory("maxmemory", () => MemoryLimit, value => MemoryLimit = value),
        Setting.Choice("maxmemory-policy", ["allkeys-lru", "noeviction"], () => Policy, value => Policy = value),
        Setting.Number("timeout", 0, int.MaxValue, () => Timeout, value => Timeout = value),
    ];

    public long MemoryLimit { get; set; }

    public string Policy { get; set; } = "noeviction";

    public long Timeout { get; set; }

    public bool Loading { get; set; }

    public bool Stopping { get; set; }

    public bool Closing { get; set; }

    public bool Draining { get; set; }

    public bool IsClusterMode { get; set; }

    public string? WriteRefusal { get; set; }

    public IUsersFile? UsersFile { get; set; }

    public Action? RequestShutdown { get; set; }

    public string Version => "0.1.0";

    public string RunId => "0123456789abcdef0123456789abcdef01234567";

    public string NodeName => "node-1";

    public int TcpPort => 6100;

    public int ProcessId => 42;

    public long StartedAtMs => TestStore.StartMs - 90_000_000;

    public long LoadingMs => 250;

    public long NowMicroseconds => (TestStore.StartMs * 1000) + 123_456;

    public long UsedMemoryBytes => 1_000_000;

    public long PeakMemoryBytes => 1_250_000;

    public bool SweepsExpired { get; set; } = true;

    public long ConnectionsReceived => 5;

    /// <summary>How often the connections were asked for, each time a copy.</summary>
    public int ClientLooks { get; private set; }

    public IReadOnlyCollection<ClientSession> Clients
    {
        get
        {
            ClientLooks++;
            return [.. Sessions];
        }
    }

    public IReadOnlyCollection<ClusterMemberInfo> Members =>
        [new("node-1", "127.0.0.1:4053", "up", true), new("node-2", "127.0.0.1:4054", "up", false)];

    public TestCluster Cluster { get; } = new();

    public TestData Data { get; } = new();

    public TestSnapshots Snapshots { get; } = new();

    public void Disconnect(ClientSession client)
    {
        Sessions.Remove(client);
        Disconnected.Add(client);
    }

    public Action? OnAppendInfo { get; set; }

    public void AppendInfo(string section, InfoText info)
    {
        OnAppendInfo?.Invoke();
        if (section == "memory")
            info.Field("used_memory_rss", 2_000_000);
    }

    public List<string> Administered { get; } = [];

    public (string Address, string User) LastAdministrator { get; private set; }

    public void OnAdministered(ClientSession session, string command)
    {
        Administered.Add(command);
        LastAdministrator = (session.Address, session.User.Name);
    }

    public void OnExecutorFailure(string command, Exception error) => Failures.Add($"{command}: {error.Message}");
}
