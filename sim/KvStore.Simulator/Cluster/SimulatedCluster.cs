using System.Globalization;
using KvStore.Actors.Remoting;
using KvStore.Core;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Engine.Seam;
using KvStore.Node;
using KvStore.Node.Disk;
using KvStore.Node.Replication;
using KvStore.Simulator.Disk;
using KvStore.Simulator.Network;
using KvStore.Simulator.Plans;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Cluster;

/// <summary>The machines of a run, and what starts and ends processes on them.</summary>
internal sealed class SimulatedCluster
{
    /// <summary>How long a member may be silent before the others take it for dead.</summary>
    public static readonly TimeSpan HeartbeatPause = TimeSpan.FromSeconds(2);

    private const int Port = 4053;

    /// <summary>Used unless the plan has a size, so that no run depends on the memory of its host.</summary>
    private const long MachineMemoryBytes = 8L << 30;

    private readonly RunPlan _plan;
    private readonly Streams _streams;
    private readonly EventQueue _queue;
    private readonly Trace _trace;
    private readonly List<Machine> _machines = [];
    private readonly List<NodeProcess> _ended = [];

    public SimulatedCluster(RunPlan plan, Streams streams, EventQueue queue, Trace trace)
    {
        _plan = plan;
        _streams = streams;
        _queue = queue;
        _trace = trace;
        Network = new SimulatedNetwork(queue, streams.Network, trace);
        for (var i = 0; i < plan.Nodes; i++)
            Add().Clock.Ahead = plan.Skews[i];
    }

    /// <summary>The machines that were ever there.</summary>
    public IReadOnlyList<Machine> Machines => _machines;

    /// <summary>When a node lost the leader of a parked call, which then waited on or timed out.</summary>
    public List<TimeSpan> WaitersOrphanedAt { get; } = [];

    /// <summary>Those with a process.</summary>
    public IEnumerable<Machine> Running => _machines.Where(static m => m.IsRunning);

    /// <summary>The group whose turn it is to get a machine.</summary>
    public string NextGroup => $"g{(_machines.Count % _plan.Groups) + 1}";

    /// <summary>The network between them.</summary>
    public SimulatedNetwork Network { get; }

    /// <summary>Called before a process ends, in whatever way: the last look at what it held.</summary>
    public Action<Machine> Ending { get; set; } = static _ => { };

    /// <summary>Called when a replica has given up what it had, to join anew.</summary>
    public Action<Machine> RebuildBegun { get; set; } = static _ => { };

    /// <summary>Called when a replica has begun to drop its writes beyond a boundary.</summary>
    public Action<Machine, TruncationItem> Truncating { get; set; } = static (_, _) => { };

    /// <summary>Gets each replica's boundaries after every event, since one may soon be lifted.</summary>
    public Action<IReadOnlyList<Boundary>> BoundariesSeen { get; set; } = static _ => { };

    /// <summary>Called when a replica has founded a database on what it had.</summary>
    public Action<Machine> Founded { get; set; } = static _ => { };

    /// <summary>Called when <see cref="NodeProcess.Commits"/> has changed, in runs above level leader.</summary>
    public Action<Machine> CommitsChanged { get; set; } = static _ => { };

    public OperatorActions Operator { get; } = new();

    /// <summary>Called when a process has been started.</summary>
    public Action<Machine> Started { get; set; } = static _ => { };

    /// <summary>Called when a process has read its data folder, before it does anything else.</summary>
    public Action<Machine> Recovered { get; set; } = static _ => { };

    /// <summary>
    /// Called when a process has accepted writes, or begun to number them anew; with the incarnation id.
    /// </summary>
    public Action<Machine, IncarnationId> Accepted { get; set; } = static (_, _) => { };

    /// <summary>Called when a process has ended by itself: after it left, or since a part of it failed.</summary>
    public Action<Machine> EndedByItself { get; set; } = static _ => { };

    /// <summary>Raised when a process has another slot map, in the middle of its turn.</summary>
    public event Action<Machine, SlotMap>? MapChanged;

    /// <summary>Called with what a node logs.</summary>
    public Action<string> Logged { get; set; } = static _ => { };

    /// <summary>What the nodes say, from warnings on.</summary>
    public List<string> Warnings { get; } = [];

    public List<Machine> GroupOf(Machine machine) => [.. _machines.Where(m => m.Group == machine.Group)];

    /// <summary>A machine more, with nothing on it.</summary>
    /// <param name="group">Its group; null for the next in turn.</param>
    public Machine Add(string? group = null)
    {
        var index = _machines.Count;
        var disk = _plan.Durability is null
            ? null
            : new SimulatedDisk(
                Streams.Disk(_plan.Seed, index), _plan.Disks, (delay, action) => _queue.After(delay, action))
            {
                Reads = _plan.Cold?.ReadsOf(_plan.Seed, index),
            };
        var machine = new Machine(index, new MachineClock(_queue), disk)
        {
            Group = group ?? NextGroup,
            MayFound = index < _plan.Nodes,
        };
        _machines.Add(machine);
        return machine;
    }

    /// <summary>
    /// Starts a process. The seed nodes that it is told are the other machines; where there is no cluster, itself
    /// before them, as an operator who starts the machines one by one would have it. A machine that was added later is
    /// never the first seed: those that run, and wait for one another, do not know it, and a cluster that it founded
    /// would be another database.
    /// </summary>
    public void Start(Machine machine, bool asFounder = false)
    {
        var incarnation = new IncarnationId((ulong)_streams.Identities.NextInt64(1, long.MaxValue));
        var hashSeed = (ulong)_streams.Identities.NextInt64();
        var lifetime = new Lifetime();
        var time = machine.Clock.For(lifetime);
        var isFounder = asFounder || (machine.MayFound && machine.Group == FoundingGroup && !HasOrAwaitsCluster());
        var seeds = _machines.Where(other => other != machine && other.IsWanted).Select(AddressOf).ToList();
        if (isFounder)
            seeds.Insert(0, AddressOf(machine));
        // Without an operator, every start has the same seeds.
        if (_plan.Liveness is not null)
            (isFounder, seeds) = (machine.Index == 0, _machines.ConvertAll(AddressOf));
        var config = ConfigurationFactory.ParseString(Configuration(machine, seeds)).WithFallback(Shipped.Reference);
        if (_plan.HasUpgrades)
            machine.Build.Choose(machine, isOriginal: machine.Index < _plan.Nodes, _streams.Upgrades);
        var settings = machine.Settings ?? SettingsOf(machine);
        var engine = EngineSetup.Create()
            .WithDispatcher(new SimulatedDispatcher(_queue, _streams.Turns, lifetime))
            .WithTime(time)
            .WithSeed(_streams.Identities.Next())
            .WithLogSink(new NodeLog(this, machine));
        var transport = new TransportSetup(wire => Network.Attach(wire, lifetime));
        var disk = machine.Disk?.Mount();
        var identity = new NodeIdentity(incarnation, hashSeed, machine.Disk?.Identify(incarnation) ?? ReplicaId.None);
        Note(
            TraceKind.Start,
            machine,
            (long)incarnation.Value,
            $"starts as {incarnation:x}{(isFounder ? ", may found the cluster" : "")}"
                + (machine.Build.Protocol == InstalledBuild.Old ? ", with the old build" : "")
                + (settings.Replica.ValuesInMemoryBytes is > 0 and var bytes ? $", {bytes} bytes for values" : ""));
        machine.Process = new NodeProcess(
            lifetime,
            BootstrapSetup.Create().WithConfig(config).And(engine).And(transport),
            settings,
            identity,
            time,
            disk)
        {
            IsFounder = isFounder,
            MapChanged = map => OnMapChanged(machine, map),
        };
        Started(machine);
    }

    /// <summary>kill -9, or what a process does that ends; what it has written stays.</summary>
    public void Kill(Machine machine)
    {
        if (!machine.IsRunning)
            return;
        Note(TraceKind.End, machine, 0, "is killed");
        var stopped = new PeerStopped(machine.Process!.Membership.SelfAddress);
        End(machine);
        // Most peers find its port closed. The others must notice its silence.
        foreach (var peer in _machines.Where(m => m.IsRunning && (m.Index + _queue.Now.Milliseconds) % 4 > 0))
        {
            if (Network.CutSince(machine.Name, peer.Name) is null)
                peer.Process!.Store.Tell(stopped, ActorRefs.NoSender);
        }
        machine.Disk?.Kill();
    }

    /// <summary>The machine loses its power, with what is not synced.</summary>
    public void CutPower(Machine machine)
    {
        Note(TraceKind.End, machine, 1, machine.IsRunning ? "loses its power" : "loses its power, without a process");
        if (machine.IsRunning)
            End(machine);
        // Where sectors are written in any order the start may find a hole before what is valid. It cuts there, but not
        // where a reply was promised to outlive this: there it asks.
        machine.MayRefuseStart |= machine.Disk?.CutPower() == PowerLoss.Sectors
            && _plan.Durability!.Fsync == FsyncPolicy.Always;
    }

    /// <summary>
    /// Finds stores that have been made, and processes that have ended by themselves; called between all events.
    /// </summary>
    public void Watch()
    {
        foreach (var machine in _machines)
        {
            if (!machine.IsRunning)
                continue;
            machine.Process!.Watch();
            // A replica that neither serves nor receives entries expires nothing.
            if (machine.Process.Replica is { } replica && (replica.Ready || replica.Status.IsTransferring))
                machine.Clock.Follow(replica.Status.TimeOriginMs);
            if (machine.Process.Replica is { Status.Boundaries: [_, ..] boundaries })
                BoundariesSeen(boundaries);
            while (machine.Process.HasAccepted(out var incarnation))
                Accepted(machine, incarnation);
            if (machine.Process.HasOrphanedWaiters())
                WaitersOrphanedAt.Add(_queue.Now);
            if (machine.Process.HasJustRecovered())
                Recovered(machine);
            if (machine.Process.TakeNewTruncation() is { } truncation)
                Truncating(machine, truncation);
            if (machine.Process.HasBegunRebuild())
                RebuildBegun(machine);
            if (machine.Process.HasJustFounded())
                Founded(machine);
            if (_plan.Workload.IsStrong && machine.Process.HaveCommitsChanged())
                CommitsChanged(machine);
            if (machine.AcceptsDamage && machine.Process.Replica is { Ready: true, Groups.AwaitsSync: false })
                machine.AcceptsDamage = false;
            if (machine.Process is { PlacedIn: not null, IsLeaving: false })
                machine.Process.Leave();
            if (!machine.Process.HasEnded)
                continue;
            Note(
                TraceKind.End,
                machine,
                2,
                machine.Process.HasFailed ? $"has failed: {machine.Process.Failure?.Message}" : "has left");
            machine.Process.Kill();
            machine.Disk?.Kill();
            _ended.Add(machine.Process);
            EndedByItself(machine);
        }
    }

    /// <summary>Frees what processes that are over hold outside of the collected heap.</summary>
    public void Dispose()
    {
        foreach (var process in _ended.Concat(Running.Select(static m => m.Process!)))
            process.Dispose();
    }

    // The first group, unless it has been removed.
    private string? FoundingGroup =>
        _machines.Where(static m => m.IsWanted).Select(static m => m.Group).Min(StringComparer.Ordinal);

    // The process may end in the middle of a turn, which Watch has not seen.
    private void End(Machine machine)
    {
        if (machine.Process!.Lifetime.PausedUntil is var paused && paused > TimeSpan.Zero)
            machine.EarlierPauseEnd = paused < _queue.Now ? paused : _queue.Now;
        var process = machine.Process!;
        while (process.HasAccepted(out var incarnation))
            Accepted(machine, incarnation);
        if (process.HasBegunRebuild())
            RebuildBegun(machine);
        if (_plan.Workload.IsStrong && process.HaveCommitsChanged())
            CommitsChanged(machine);
        Ending(machine);
        process.Kill();
        _ended.Add(process);
    }

    private NodeSettings SettingsOf(Machine machine)
    {
        var replica = _plan.Replica with { Name = machine.Name, ChunkedAboveBytes = RunPlan.ChunkedAboveBytes };
        replica = machine.Configure(replica) with { NewestProtocol = machine.Build.ProtocolIn(_plan) };
        if (replica.MachineMemoryBytes == 0)
            replica = replica with { MachineMemoryBytes = MachineMemoryBytes };
        if (machine.IsSpare)
            replica = replica with { Group = replica.Group with { ReplicationFactor = _plan.GroupSize } };
        replica = machine.Disk is null ? replica : _plan.Cold?.WithLimit(replica, _streams.ColdLimits) ?? replica;
        var durability = machine.Disk is null ? null : _plan.Durability! with { AcceptDamage = machine.AcceptsDamage };
        if (_plan.HasSectorDamage)
            durability = durability! with { BlockBytes = DamagePlan.BlockBytes };
        return NodeProcess.Defaults with
        {
            Durability = durability,
            Replica = machine.Index == _plan.NonVoter ? replica with { TakesVote = false } : replica,
            MinReplicasToWrite = _plan.MinReplicasToWrite,
            MinReplicasMaxLag = _plan.MinReplicasMaxLag ?? NodeProcess.Defaults.MinReplicasMaxLag,
        };
    }

    private void OnMapChanged(Machine machine, SlotMap map)
    {
        if (!machine.IsRunning)
            return;
        if (_trace.IsRead)
            _trace.Say(machine.Name, $"of {machine.Group} has {MapText.Of(map)}");
        MapChanged?.Invoke(machine, map);
    }

    private static string RolesOf(Machine machine) =>
        machine.Group == SlotMap.DefaultGroup ? "" : GroupRoles.Of(machine.Group);

    private bool HasOrAwaitsCluster() =>
        Running.Any(static m => m.Process!.IsFounder || m.Process.Membership.State.Members.Count > 0);

    private string Configuration(Machine machine, IReadOnlyList<string> seeds) => string.Create(CultureInfo.InvariantCulture, $$"""
        akka {
          loglevel = INFO
          remote.dot-netty.tcp { hostname = "{{machine.Name}}", port = {{Port}} }
          cluster {
            app-version = "1.0.0"
            roles = [{{RolesOf(machine)}}]
            seed-nodes = [{{string.Join(", ", seeds)}}]
            {{(_plan.Liveness is null ? ShortTimes() : "")}}
          }
        }
        """);

    private string ShortTimes() => string.Create(CultureInfo.InvariantCulture, $$"""
        seed-node-timeout = 2s
        retry-unsuccessful-join-after = 2s
        failure-detector { acceptable-heartbeat-pause = {{HeartbeatPause.TotalSeconds}}s }
        split-brain-resolver.stable-after = {{_plan.StableAfter.TotalSeconds}}s
        """);

    private static string AddressOf(Machine machine) =>
        $"\"akka.tcp://{NodeProcess.SystemName}@{machine.Name}:{Port}\"";

    private void Note(TraceKind kind, Machine machine, long value, string what)
    {
        _trace.Note(kind, machine.Index, value);
        if (_trace.IsRead)
            _trace.Say(machine.Name, what);
    }

    private static string Word(LogLevel level) => level switch
    {
        LogLevel.ErrorLevel => "error",
        LogLevel.WarningLevel => "warning",
        _ => "log",
    };

    private sealed class NodeLog(SimulatedCluster cluster, Machine machine) : LogSink
    {
        public override void Write(LogEvent logEvent)
        {
            var text = logEvent.Message.ToString() ?? "";
            cluster._trace.Note(TraceKind.Log, machine.Index);
            cluster._trace.Note(text);
            if (logEvent.LogLevel() >= LogLevel.ErrorLevel)
                cluster.Warnings.Add($"{machine.Name} {text} {logEvent.Cause}");
            cluster.Logged(text);
            var level = logEvent.LogLevel();
            if (cluster._trace.ShowsLogs || (cluster._trace.IsRead && level >= LogLevel.WarningLevel))
                cluster._trace.Say(
                    machine.Name, $"{Word(level)}: {text}{(logEvent.Cause is { } cause ? $" ({cause})" : "")}");
        }
    }
}
