using System.Net;
using System.Net.Sockets;
using System.Reflection;
using KvStore.Commands;
using KvStore.Commands.Execution.Slices;
using KvStore.Commands.Tests;
using KvStore.Commands.Users;
using KvStore.Commands.Views;
using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Membership;
using KvStore.Core.Replication.Messages;
using KvStore.Protocol.Resp;
using KvStore.Serving.Dispatch;
using KvStore.Serving.Messaging;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;
using KvStore.Serving.Users;
using KvStore.Serving.Views;

namespace KvStore.Cli.Tests;

/// <summary>
/// A node without peers: the real replica and the real commands behind a socket, with a clock that stands. What a whole
/// node would know of others is what the test says.
/// </summary>
internal sealed class FakeNode : IServerInfo, IDataAdministration, ISnapshots, IDisposable
{
    public const long StartMs = 1_795_000_000_000;

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CommandDispatcher _dispatcher;
    private readonly FakeCluster? _cluster;
    private readonly Lock _turn;
    private int _sessions;

    public FakeNode(string name, IncarnationId incarnation, RequestLimits? limits = null)
        : this(name, new Replica(new ReplicaSettings(), incarnation, incarnation.Value, name), null, limits) =>
        Replica.Advance(StartMs);

    public FakeNode(string name, Replica replica, FakeCluster? cluster, RequestLimits? limits = null)
    {
        (NodeName, Replica, _cluster, _turn) = (name, replica, cluster, cluster?.Turn ?? new());
        limits ??= RequestLimits.Default;
        _dispatcher = new(new CommandParts(StoreCommands.Table, Views(new ReplicaViews(Replica)), limits));
        _listener.Start();
        Nodes = [new DataNode(name, "127.0.0.1:4053", Gateway, "ready")];
        Completion = AcceptAsync();
    }

    public Task Completion { get; }

    /// <summary>To be used while no client does.</summary>
    public Replica Replica { get; }

    public List<string> Requests { get; } = [];

    /// <summary>What a node would write to its log about those who administer it.</summary>
    public List<string> Logged { get; } = [];

    public string Port => $"{((IPEndPoint)_listener.LocalEndpoint).Port}";

    /// <summary>Called before each read of a connection is executed.</summary>
    public Action? OnBatch { get; set; }

    public string? Refusal { get; set; }

    public bool Loading { get; set; }

    public string? WriteRefusal { get; set; }

    public string Version => "0.1.0";

    public string RunId => new('0', 40);

    public string NodeName { get; }

    public int TcpPort => ((IPEndPoint)_listener.LocalEndpoint).Port;

    public int ProcessId => 1;

    public long StartedAtMs => StartMs;

    public long LoadingMs => 0;

    public long NowMicroseconds => Replica.NowMs * 1000;

    public long UsedMemoryBytes => 0;

    public long ConnectionsReceived => _sessions;

    public IReadOnlyCollection<ClientSession> Clients => [];

    public IReadOnlyCollection<ClusterMemberInfo> Members => [];

    public long PeakMemoryBytes => 0;

    public bool SweepsExpired { get; set; }

    public string Gateway => $"127.0.0.1:{Port}";

    public IReadOnlyList<DataNode> Nodes { get; set; }

    public Queue<IReadOnlyList<RepairView>> RepairStates { get; } = new();

    public IReadOnlyList<RepairView> Repairs => RepairStates.Count > 1 ? RepairStates.Dequeue() : RepairStates.Peek();

    public IReadOnlyList<RegisteredView> Replicas { get; set; } = [];

    public bool IsRunning => false;

    public long Completed => 0;

    public string? Failure => null;

    public long LastSavedAtMs => StartMs;

    public PersistenceInfo Persistence { get; } = new();

    public string? StartRepair() => Ask("repair");

    public string? Forget(string name) => Ask("forget " + name);

    public string? Keep() => Ask("keep");

    public string? PendingVoters { get; set; }

    public string? ChangeVoters(string? added, string? removed) => Ask($"voters +{added} -{removed}");

    public void Import(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, long expiresAtMs) =>
        Replica.Writes.Set(name, value, expiresAtMs);

    public string? Start() => Ask("snapshot");

    public void Disconnect(ClientSession client)
    {
    }

    public bool HasConfiguredDefault { get; set; }

    public void AppendInfo(string section, InfoText info)
    {
        if (HasConfiguredDefault)
            info.Field("configured_default_user", 1);
    }

    public void OnAdministered(ClientSession session, string command) => Logged.Add(command);

    public void OnExecutorFailure(string command, Exception error) => Requests.Add($"{command} failed: {error}");

    /// <summary>The node begins a cluster, alone: what it accepts is a registered replica's from then on.</summary>
    public void Serve()
    {
        Replica.MemberUp(Replica.Member);
        Replica.Tick();
        Replica.Outbox.Clear();
    }

    /// <summary>Has the node take in what another has accepted since it was last asked.</summary>
    public void Learn(FakeNode from)
    {
        // Only a replica that has loaded takes mutations.
        Replica.Persistence.Restore(new ReadyItem());
        Replica.MemberUp(Replica.Member);
        Replica.MemberUp(from.Replica.Member);
        from.Replica.MemberUp(Replica.Member);
        from.Replica.Flush();
        var messages = from.Replica.Outbox.Effects.Select(static e => e.Message).ToList();
        from.Replica.Outbox.Clear();
        // Mutations are taken of a registered replica.
        foreach (var message in messages.Where(static m => m is not Mutations).Append(new RegistryUpdate(from.Replica.Incarnation, from.Replica.Status.Registry)).Concat(messages.OfType<Mutations>()))
            Replica.Receive(message);
    }

    public void Dispose()
    {
        _listener.Dispose();
        if (_cluster is null)
            Replica.Dispose();
    }

    private static ReadOnlySpan<byte> Mark => "*2\r\n$6\r\nKVDATA\r\n$4\r\nMARK\r\n"u8;

    private CommandViews Views(ReplicaViews shown) => new()
    {
        Databases = shown.Databases,
        Time = TimeProvider.System,
        Server = this,
        Users = new UserAccounts(StoreCommands.Table, ConfiguredUsers.None, Replica.Definitions, this),
        Cluster = DispatchProxy.Create<IClusterAdministration, NoCluster>(),
        Data = this,
        Snapshots = this,
        Replica = Replica,
        Scripts = new TestScripts(),
        Subscriptions = new Subscriptions(DispatchProxy.Create<ISubscriptionsHost, NoCluster>()),
    };

    private string? Ask(string request)
    {
        Requests.Add(request);
        return Refusal;
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
                _ = ServeAsync(await _listener.AcceptSocketAsync());
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
        }
    }

    private async Task ServeAsync(Socket client)
    {
        using var socket = client;
        var session = new ClientSession(Interlocked.Increment(ref _sessions), "", "", StartMs);
        var parser = new RequestParser(RequestLimits.Default, StoreCommands.Table);
        var batch = new CommandBatch(RequestLimits.Default);
        var buffer = new byte[1 << 16];
        try
        {
            for (int count; (count = await socket.ReceiveAsync(buffer)) > 0;)
            {
                // No node here forwards commands, so the cluster answers for all groups.
                var asksMarks = _cluster is not null && buffer.AsSpan(0, count).EndsWith(Mark);
                count -= asksMarks ? Mark.Length : 0;
                for (var at = 0; at < count;)
                {
                    at += parser.Parse(buffer.AsMemory(at, count - at), batch);
                    await ExecuteAsync(socket, batch, session);
                }
                if (asksMarks)
                    await socket.SendAsync(_cluster!.Marks());
            }
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
        }
    }

    private async Task ExecuteAsync(Socket socket, CommandBatch batch, ClientSession session)
    {
        BatchStatus status;
        do
        {
            lock (_turn)
            {
                OnBatch?.Invoke();
                status = _cluster?.Run(Replica, session, () => Run(batch, session)) ?? Run(batch, session);
            }
            var reply = batch.Output.Written.ToArray();
            batch.Output.Clear();
            await socket.SendAsync(reply);
        }
        while (status == BatchStatus.OutputFull);
        batch.Reset();
    }

    // SCAN and KEYS yield after a millisecond of real time, which a busy machine reaches with few keys.
    private BatchStatus Run(CommandBatch batch, ClientSession session)
    {
        BatchStatus status;
        while ((status = _dispatcher.Run(batch, session)) == BatchStatus.Suspended
            && session.Continuation is SlicedReply)
            continue;
        return status;
    }
}

/// <summary>A cluster that no test of the command asks about.</summary>
public class NoCluster : DispatchProxy
{
    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
        throw new NotSupportedException(targetMethod?.Name);
}
