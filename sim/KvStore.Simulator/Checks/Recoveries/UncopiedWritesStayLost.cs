using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.MutationStreams;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Ledgers;

namespace KvStore.Simulator.Checks.Recoveries;

/// <summary>
/// A deposed leader's last writes may be on no other node, and unknown to its clients. Once another leader has gone on
/// without them, they never take effect. They must merge, however, if a client may have seen them: because a node that
/// could have confirmed them was missing from the takeover, or because their node has served them since.
/// </summary>
internal sealed class UncopiedWritesStayLost(RunView view) : Invariant(view)
{
    private readonly Dictionary<IncarnationId, Tail> _deposed = [];

    // The last write of each origin with which the next leader went on.
    private readonly Dictionary<IncarnationId, (Machine Machine, long Last)> _kept = [];

    // The leaders that a peer has followed, until they follow another. A follower that is cut off leads only itself.
    private readonly HashSet<IncarnationId> _followed = [];

    // The folders that had the data when a leader went on.
    private readonly HashSet<ReplicaId> _holders = [];

    public override string Name => "uncopied writes stay lost";

    public override bool Applies => View.Plan is { HasRecoveries: true, CopiesAllCommands: true };

    public override void OnEnding(Machine machine)
    {
        if (machine.Process!.Replica is { Leadership.IsClaiming: true } leader)
            NoteTail(machine, leader);
    }

    public override void OnRecovered(Machine machine)
    {
        if (!machine.Process!.Replica!.Persistence.Salvage.IsRunning)
            return;
        foreach (var (origin, kept) in _kept)
        {
            // What is unreadable may have said that they were acknowledged.
            if (kept.Machine == machine && _kept.Remove(origin))
                Omit("writes of a node whose log is damaged");
        }
    }

    public override void OnReturned(ClientOperation operation)
    {
        var machine = View.Cluster.Machines[operation.Machine];
        if (operation.Reply is null || machine.Process?.Replica is not { Ready: true } replica)
            return;
        // With min-replicas-to-write, a leader that is cut off acknowledges nothing, however long it lives.
        if (replica.CopyWait.State == CopyState.Refusing && _kept.ContainsKey(replica.Incarnation))
            return;
        foreach (var (origin, kept) in _kept)
        {
            if (kept.Machine == machine && NumberAt(replica, origin) > kept.Last && _kept.Remove(origin))
                Omit("writes that their node has served without its peers");
        }
    }

    // A later process of the deposed leader has written on top of them, even if that reply still waits for a copy.
    public override void OnAccepted(Written written)
    {
        foreach (var (origin, kept) in _kept)
        {
            if (kept.Machine.Process?.Replica is not { } replica || replica.Incarnation != written.Origin)
                continue;
            var isUnaware = written.Origin != origin && replica.Status.Boundaries.All(b => b.Origin != origin);
            if (isUnaware && NumberAt(replica, origin) > kept.Last && _kept.Remove(origin))
                Omit("writes that their node has served without its peers");
        }
    }

    public override void AtCheckpoint(Machine machine)
    {
        if (machine.Process!.Replica is not { Ready: true } replica)
            return;
        if (replica.Leadership.Followed is { } leader)
        {
            _followed.Add(leader);
            _followed.Remove(replica.Incarnation);
        }
        if (replica.CopyWait.State == CopyState.Refusing && IsReplaced(machine))
            NoteTail(machine, replica);
        if (replica.Leadership.IsLeading)
            GoOn(machine);
        foreach (var (origin, kept) in _kept)
        {
            if (IsLastCopy(kept.Machine, machine, origin) && _kept.Remove(origin))
            {
                Omit("writes of a node whose peers have lost their data");
                continue;
            }
            if (HasOtherLastCopies(kept.Machine, origin) && _kept.Remove(origin))
            {
                Omit("writes that may have replaced the only copy of others");
                continue;
            }
            Checked();
            if (machine != kept.Machine && NumberAt(replica, origin) is var number && number > kept.Last)
                Fail($"{machine} has the writes of {kept.Machine} up to {number}, but had gone on after {kept.Last}");
        }
    }

    private static long NumberAt(Replica replica, IncarnationId origin) =>
        Math.Max(replica.Status.Vector()[origin].Number, replica.Status.Collected[origin].Number);

    // The empty nodes then load from it, tail and all. It may have failed again since.
    private bool IsLastCopy(Machine deposed, Machine serving, IncarnationId origin)
    {
        var others = View.Recovered.Where(other => other != deposed).ToList();
        if (others.Count == 0 || NumberAt(serving.Process!.Replica!, origin) <= _kept[origin].Last)
            return false;
        return !others.Exists(other => _holders.Contains(other.Process!.Replica!.Status.ReplicaId));
    }

    private bool HasOtherLastCopies(Machine deposed, IncarnationId origin)
    {
        var others = View.Recovered.Where(other => other != deposed).Select(static m => m.Process!.Replica!).ToList();
        if (others.Count == 0 || deposed.Process?.LastReplica is not { } replica)
            return false;
        return replica.Status.Vector().Where(mark => mark.Key != origin && mark.Key != replica.Incarnation)
            .Any(mark => others.TrueForAll(other => NumberAt(other, mark.Key) < mark.Value.Number));
    }

    private bool IsReplaced(Machine machine) =>
        View.Recovered.Any(other => other != machine && other.Process!.Replica!.Leadership.IsLeading);

    private void NoteTail(Machine machine, Replica replica)
    {
        if (replica.Status.LastNumber <= replica.CopyWait.Released || !_followed.Contains(replica.Incarnation))
            return;
        if (!replica.CopyWait.HasBoundaries)
        {
            Omit("failovers without wait-for-copy");
            return;
        }
        var others = replica.Status.Registry.Current.Select(static e => e.Incarnation).Except([replica.Incarnation]);
        _deposed.TryAdd(replica.Incarnation, new(machine, replica.CopyWait.Released, [.. others]));
    }

    private void GoOn(Machine leader)
    {
        foreach (var (origin, tail) in _deposed.Where(deposed => deposed.Value.Machine != leader))
        {
            var others = View.Machines.Where(other => other != tail.Machine).Select(static m => m.Process?.LastReplica);
            var complete = others.OfType<Replica>().Where(static replica => NodeInspection.StageOf(replica).IsComplete);
            _holders.UnionWith(complete.Select(static replica => replica.Status.ReplicaId));
            var copied = others.OfType<Replica>().Max(replica => NumberAt(replica, origin));
            if (leader.Process!.Replica!.Status.Boundaries.Any(b => b.Origin == origin && b.End.Number > copied))
                Omit("takeovers with a gap that no survivor could fill");
            else if (HasHeardAll(leader, origin, tail))
                _kept.TryAdd(origin, (tail.Machine, Math.Max(tail.Released, copied)));
            else
                Omit("takeovers that missed a second node");
        }
        // A node that leads again has lost nothing.
        _deposed.Clear();
    }

    // A further fault may have followed the takeover before this checkpoint. Its boundary then shows who was heard.
    private bool HasHeardAll(Machine leader, IncarnationId origin, Tail tail)
    {
        var successor = leader.Process!.Replica!;
        var following = View.Recovered.Select(static machine => machine.Process!.Replica!)
            .Where(replica => replica == successor || replica.Leadership.Followed == successor.Incarnation)
            .Select(static replica => replica.Incarnation);
        var heard = successor.Status.Boundaries.Where(b => b.Origin == origin).SelectMany(static b => b.Witnesses);
        return !tail.Peers.Except(following).Any() || !tail.Peers.Except(heard).Any();
    }

    /// <summary>Writes that no peer has confirmed.</summary>
    /// <param name="Machine">The deposed leader.</param>
    /// <param name="Released">Its last write that a reply may have shown.</param>
    /// <param name="Peers">The processes that could have confirmed a later one.</param>
    private sealed record Tail(Machine Machine, long Released, IncarnationId[] Peers);
}
