using KvStore.Core.Replication;
using KvStore.Simulator.Checks.Replicas;
using KvStore.Simulator.Cluster;

namespace KvStore.Simulator.Checks.Rest;

/// <summary>
/// Once the faults are over every node serves, every vector reaches the last number of every origin that any node
/// holds, and the contents are equal.
/// </summary>
internal sealed class Progress(RunView view) : Invariant(view)
{
    public override string Name => "progress";

    public override bool NeedsRest => true;

    public override void AtEnd() => Checked();

    public override string? WhatIsUnsettled()
    {
        foreach (var machine in View.Machines.Where(static m => m.IsWanted))
        {
            if (!machine.IsRunning)
                return $"{machine} does not run";
            if (machine.Process!.Replica is not { Ready: true } replica)
                return $"{machine} does not serve: {Describe(View)}";
            if (replica.Status.OriginsWithGaps > 0)
                return $"{machine} has gaps: {Describe(View)}";
            if (!MajorityWatch.HasItsVote(replica))
                return $"{machine} does not vote";
        }
        if (View.Cluster.Operator.Unfinished is { } procedure)
            return $"{procedure} has not ended: {Describe(View)}";
        if (View.Running.FirstOrDefault(static m => !m.IsWanted) is { } leaving)
            return $"{leaving} has not stopped";
        var replicas = View.Running.Select(static m => m.Process!.Replica!).ToList();
        if (replicas.Exists(r => r.Status.Peers.Count != replicas.Count - 1))
            return $"not everyone knows everyone: {Describe(View)}";
        if (replicas.Select(static r => r.Status.Vector().ToString()).Distinct(StringComparer.Ordinal).Count() > 1)
            return $"vectors differ: {Describe(View)}";
        return replicas.Select(static r => r.Data.Digest()).Distinct().Count() > 1
            ? $"contents differ in {string.Join(", ", Differences(replicas))}: {Describe(View)}"
            : null;
    }

    /// <summary>Where every replica stands, for a violation.</summary>
    public static string Describe(RunView view) =>
        string.Join(
            "; ",
            view.Running.Where(static m => m.Process!.Replica is not null)
                .Select(static m => Describe(m, m.Process!.Replica!)));

    private static IEnumerable<string> Differences(List<Replica> replicas) =>
        replicas.SelectMany(DigestsTellTheTruth.Contents)
            .CountBy(static entry => entry)
            .Where(entry => entry.Value < replicas.Count)
            .Select(static entry => $"{entry.Key} on {entry.Value}")
            .Take(3);

    private static string Describe(Machine machine, Replica r) =>
        $"{machine} {r.Incarnation:x} {(r.Ready ? "serves" : "loads")} in {Describe(machine.Process!.Membership.State)}, entries {r.Data.EntryCount} tombstones {r.Data.Tombstones} rebuilds {r.Status.Counters.Rebuilds} {r.Administration.RebuildReason} W {r.Status.CollectedClock >> 16} G {r.Status.Collected} synced {r.Status.Synced} open {string.Join(',', r.Status.OpenOrigins.Select(static o => $"{o:x}"))} registry {string.Join(',', r.Status.Replicas.Select(static e => $"{e.Name}/{e.Incarnation:x}/{e.State}"))} session {r.Status.CurrentSyncSession} gaps {r.Status.OriginsWithGaps} vector {r.Status.Vector()} term {r.Status.Term?.Number} boundaries {string.Join(',', r.Status.Boundaries.Select(static b => $"{b.Origin:x}:{b.End.Number}"))} peers {string.Join(',', r.Status.Peers.Select(static p => $"{p.Name}/{p.Replica:x}/{(p.Ready ? "ready" : "loading")}/{(p.Reachable ? "" : "un")}reachable"))}";

    public static string Describe(ClusterEvent.CurrentClusterState state) =>
        state.Members.Count == 0
            ? "no cluster"
            : $"a cluster of {string.Join(' ', state.Members.Select(m => $"{m.Address.Host}#{m.UniqueAddress.Uid:x}/{m.Status}{(state.Unreachable.Contains(m) ? "/unreachable" : "")}"))}";
}
