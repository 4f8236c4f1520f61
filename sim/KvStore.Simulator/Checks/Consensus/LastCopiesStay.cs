using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Simulator.Checks.Replicas;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Ledgers;

namespace KvStore.Simulator.Checks.Consensus;

/// <summary>
/// No automatic step removes the last live copy of a committed write, whatever the faults. Faults take copies only
/// between two processes. So whatever a running process loses, it has removed itself, and another machine must have it,
/// unless an operator gave it up. <see cref="VectorHonesty"/> checks that a position stands for its writes.
/// </summary>
internal sealed class LastCopiesStay(RunView view) : StrongInvariant(view)
{
    private readonly CommitTree _tree = new();
    private readonly Dictionary<Machine, Copies> _copies = [];
    private readonly HashSet<ReplicaId> _givenUp = [];

    public override string Name => "last copies stay";

    public override void OnCommitted(Written written)
    {
        Checked();
        _tree.Add(written, _copies[View.Origins[written.Origin].Machine].Last);
    }

    public override void OnStarted(Machine machine) => _copies[machine] =
        _copies.TryGetValue(machine, out var before) ? new() { Id = before.Id, Others = OnDisk(machine) } : new();

    public override void OnForgotten(ReplicaId replica) => _givenUp.Add(replica);

    public override void OnKept(Machine machine)
    {
        var kept = _copies[machine].Last;
        foreach (var copies in View.Cluster.GroupOf(machine).Select(_copies.GetValueOrDefault))
        {
            if (copies?.Last is { } last && (kept is null || !(last.Follows(kept) || kept.Follows(last))))
                _givenUp.Add(copies.Id);
        }
    }

    public override void OnCommitsChanged(Machine machine)
    {
        var (before, state) = (_copies[machine], machine.Process!.Commits);
        var now = _copies[machine] = new Copies
        {
            Id = state.Id, Last = _tree.Find(state.Origin, state.Mark), Tail = state.Tail, IsOpen = true,
        };
        var removed = Removed(before, now);
        if (removed.Count == 0 || (!before.IsOpen && machine.AcceptsDamage))
            return;
        var replica = machine.Process.Replica!;
        // The kept files are live until they are merged, so a repair is judged at its end.
        if (state.IsRepairing)
            now.Others.UnionWith(removed);
        else if (now.Id == before.Id)
            now.Others.UnionWith(removed.Where(commit => IsInKeyspace(replica, commit)));
        else if (_givenUp.Contains(before.Id))
            return;
        removed.ExceptWith(now.Others);
        if (removed.Count == 0)
            return;
        View.Coverage.Hit("check a replica removed copies of commits");
        foreach (var other in _copies.Keys.Where(m => m != machine).TakeWhile(_ => removed.Count > 0))
            removed.ExceptWith(other.IsRunning ? All(_copies[other]) : OnDisk(other));
        if (removed.MinBy(static commit => commit.Written.Number) is not { } first)
            return;
        var step = !before.IsOpen ? "as it opened its log"
            : now.Id != before.Id ? $"in a rebuild ({replica.Administration.RebuildReason})"
            : "for the commits of another history";
        Fail($"{machine} removed the last copy of {removed.Count} committed writes {step}, from {first.Written} on");
    }

    // The usual step only extends the history, and costs no more than the new commits.
    private HashSet<Commit> Removed(Copies before, Copies now)
    {
        HashSet<Commit> removed = [.. before.Others, .. _tree.In(before.Tail)];
        if (before.Last is { } last && now.Last?.Follows(last) != true)
            removed.UnionWith(last.History);
        removed.RemoveWhere(static commit => commit.Written.Kind == RecordKind.Receipt);
        if (removed.Count == 0)
            return removed;
        var lowest = removed.Min(static commit => commit.Written.Number);
        removed.ExceptWith(now.Last?.History.TakeWhile(commit => commit.Written.Number >= lowest) ?? []);
        removed.ExceptWith(_tree.In(now.Tail));
        return removed;
    }

    // A later write stands for it, unless that was committed in another history.
    private bool IsInKeyspace(Replica replica, Commit commit)
    {
        var (written, group) = (commit.Written, View.Of(commit.Written));
        var flushes = replica.Data.Flushes;
        var version =
            written is { Kind: RecordKind.Flush, Flush.Database: { } only } ? flushes.Of(only) : flushes.OfAll;
        if (written.Kind != RecordKind.Flush)
        {
            if (!Dominance.Holds(group, replica, written.Key, written.Version))
                return false;
            version = NodeInspection.KeyspaceOf(replica).TryGet(group.Keys.Of(written.Key).Bytes, out var entry)
                ? entry.Version
                : Covering.FloorOf(replica, written.Key);
        }
        return version < written.Version
            ? written.Kind != RecordKind.Flush
            : _tree.Find(version)?.Follows(commit) != false;
    }

    // A folder may still have records that an earlier start has cut off.
    private HashSet<Commit> OnDisk(Machine machine)
    {
        var found = machine.Disk is { } disk ? LoggedCommits.Read(disk.AfterKill(new Random(0)), _tree) : [];
        if (machine.Disk?.MountUnmerged() is { } kept)
            found.UnionWith(LoggedCommits.Read(kept, _tree));
        found.IntersectWith(All(_copies[machine]));
        return found;
    }

    private IEnumerable<Commit> All(Copies copies) =>
        copies.Others.Concat(_tree.In(copies.Tail)).Concat(copies.Last?.History ?? []);

    /// <summary>The commits that a machine has, or had when its process ended.</summary>
    private sealed class Copies
    {
        public ReplicaId Id { get; init; }

        /// <summary>False until the process writes to its log, which drops the records that it has not read.</summary>
        public bool IsOpen { get; init; }

        public Commit? Last { get; init; }

        public Mutations? Tail { get; init; }

        /// <summary>Those in the log until it is open; then those in the keyspace that no position covers.</summary>
        public HashSet<Commit> Others { get; init; } = [];
    }
}
