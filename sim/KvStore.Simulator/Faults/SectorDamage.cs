using KvStore.Core;
using KvStore.Core.Log;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Persisting;
using KvStore.Core.Versioning;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Coverage;
using KvStore.Simulator.Disk;
using KvStore.Simulator.Ledgers;
using KvStore.Simulator.Plans;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Faults;

/// <summary>
/// Runs <see cref="FaultKind.DamageSector"/>, on any number of disks and at any time. A fault is left out only if:
/// <list type="bullet">
/// <item>a commit would then be intact on no disk;</item>
/// <item>no disk would have a complete keyspace before its damage, or the keys of a snapshot's lost block would be in
/// no such keyspace; or</item>
/// <item>it takes a segment's header back in time together with the end of the log, which no node can notice.</item>
/// </list>
/// </summary>
internal sealed class SectorDamage(
    RunPlan plan, SimulatedCluster cluster, EventQueue queue, Trace trace, CoverageCounts coverage)
{
    public const string Pooled = "damaged voters repaired each other";

    public const string LostSlots = "a peer was asked for the slots of a damaged snapshot";

    private const int Attempts = 4;

    private static readonly TimeSpan StaleAfter = TimeSpan.FromSeconds(3.3);

    private readonly Dictionary<Machine, SimulatedDisk> _earlier = [];
    private readonly HashSet<NodeProcess> _pooled = [];

    // The segments that have lost their end, or the last mark in their header.
    private readonly HashSet<(Machine Machine, string File, bool IsHeader)> _wentBack = [];

    // What may have been acknowledged: every number up to the last, and their versions where a record has shown them.
    private readonly Dictionary<long, VersionStamp> _versions = [];
    private long _lastCommit;
    private IncarnationId? _origin;

    /// <summary>A fault before that may leave a second database, whose replicas only an operator can forget.</summary>
    public bool HasFormed => _origin is not null;

    /// <summary>Copies the disks now and then, for the contents of stale sectors.</summary>
    public void Remember()
    {
        foreach (var machine in cluster.Machines)
            _earlier[machine] = machine.Disk!.Clone(new Random(0));
        var voters = cluster.Running.Select(static m => m.Process!.Replica?.Quorum)
            .Where(quorum => quorum is { IsVoting: true } && quorum.Electorate.Voters.Count == plan.Nodes).ToList();
        if (voters.Count == plan.Nodes)
            _origin ??= voters[0]!.Sequencer.Origin;
        if (queue.Now < plan.Faulty)
            queue.After(StaleAfter, Remember);
    }

    /// <summary>Counts the states of repairs. Call it after every event.</summary>
    public void Look()
    {
        foreach (var process in cluster.Running.Select(static m => m.Process!))
        {
            if (process.Replica?.Persistence.Pool is not { IsAwaited: true } pool || !_pooled.Add(process))
                continue;
            coverage.Hit(Pooled);
            if (pool.LostSlots > 0)
                coverage.Hit(LostSlots);
        }
    }

    public bool Damage(Fault fault, Machine machine)
    {
        var random = new Random(fault.Value + machine.Index);
        var disk = machine.Disk!;
        var others = cluster.Machines.Where(m => m != machine).SelectMany(m => Read(m, m.Disk!)).ToList();
        NoteCommits([.. others, .. Read(machine, disk)]);
        for (var attempt = 0; attempt < Attempts; attempt++)
        {
            if (disk.DrawSectorFault(random, _earlier[machine], inSnapshot: fault.Other == 0) is not { } drawn)
                continue;
            var damaged = disk.Clone(random);
            damaged.Apply(drawn);
            if (!IsEveryCommitIntact([.. others, .. Read(machine, damaged)]) || !IsNoticeable(machine, drawn))
                continue;
            disk.Apply(drawn);
            machine.IsDamaged = machine.MayRefuseStart = true;
            machine.RottenBits += Math.Max(drawn.Bytes.Length, disk.Faults.SectorBytes);
            coverage.Hit(CoverageCounts.NameOf(drawn.Kind));
            trace.Say("FAULT", $"{machine}: {drawn}; commits up to {_lastCommit} stay intact");
            return true;
        }
        return false;
    }

    private bool IsNoticeable(Machine machine, SectorFault fault)
    {
        if (!LogFormat.TrySegment(fault.File, out _) || fault.IsKept)
            return true;
        var isHeader = fault is { Kind: SectorFaultKind.Stale, Offset: 0 };
        if (isHeader && machine.Disk!.Find(fault.File)!.DataEnd <= fault.Bytes.Length)
            return false;
        if (_wentBack.Contains((machine, fault.File, !isHeader)))
            return false;
        _wentBack.Add((machine, fault.File, isHeader));
        return true;
    }

    private void NoteCommits(List<ReadableCommits> folders)
    {
        foreach (var folder in folders)
        {
            _lastCommit = Math.Max(_lastCommit, folder.Prefix);
            Note(folder.Applied);
        }
        var tails = folders.Where(folder => folder.Tail.ContainsKey(_lastCommit + 1)).ToList();
        // A tail shows that all before it are committed, and so may a leader's memory.
        var isDecided = folders.Exists(folder => folder.Tail.Keys.DefaultIfEmpty().Min() > _lastCommit + 1);
        if (tails.Count > 0 && (isDecided || 2 * tails.Count > cluster.Machines.Count))
            Note(tails.MaxBy(static folder => folder.TailTerm)!.Tail);
    }

    private void Note(Dictionary<long, VersionStamp> commits)
    {
        foreach (var (number, version) in commits)
            (_versions[number], _lastCommit) = (version, Math.Max(_lastCommit, number));
    }

    private bool IsEveryCommitIntact(List<ReadableCommits> folders)
    {
        if (folders.TrueForAll(static folder => folder.Keyspace is null))
            return false;
        if (!folders.TrueForAll(folder => AreSupplied(folder.Lost, folders)))
            return false;
        var prefix = folders.Max(static folder => folder.Prefix);
        for (var number = prefix + 1; number <= _lastCommit; number++)
        {
            if (!folders.Exists(folder => folder.Applied.ContainsKey(number) || IsInTail(folder, number)))
                return false;
        }
        return true;
    }

    private static bool AreSupplied(LostBlocks lost, List<ReadableCommits> folders) =>
        lost.Partitions.All(partition => folders.Exists(other =>
            other.Keyspace?.CoversCollected(lost.Position!) == true && !other.Lost.Partitions.Contains(partition)));

    private bool IsInTail(ReadableCommits folder, long number) =>
        folder.Tail.TryGetValue(number, out var version) && _versions.GetValueOrDefault(number) == version;

    // Only what is synced counts, because the power may fail next.
    private IEnumerable<ReadableCommits> Read(Machine machine, SimulatedDisk disk)
    {
        var folder = disk.Identify(new IncarnationId(1));
        var settings = plan.Replica with { Durable = true, NewestProtocol = machine.Build.ProtocolIn(plan) };
        IDisk?[] places = [disk.AfterPowerCut(new Random(0), PowerLoss.All), disk.MountUnmerged()];
        foreach (var (index, files) in places.OfType<IDisk>().Index())
        {
            using var scratch = new Replica(settings, new(1), hashSeed: 1, "scratch", folder);
            yield return ReadableCommits.Read(files, _origin!.Value, scratch, isKept: index > 0);
        }
    }
}
