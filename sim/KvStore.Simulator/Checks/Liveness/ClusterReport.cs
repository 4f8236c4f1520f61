using System.Globalization;
using KvStore.Core.Replication;
using KvStore.Simulator.Checks.Rest;
using KvStore.Simulator.Cluster;

namespace KvStore.Simulator.Checks.Liveness;

/// <summary>The end of a liveness violation: the lasting faults, and a line with each node's view.</summary>
internal static class ClusterReport
{
    public static string Of(RunView view) =>
        string.Create(CultureInfo.InvariantCulture, $"; healed at {view.Plan.Faulty.TotalSeconds:0.0} s: ")
        + string.Join(' ', view.Machines.Where(static m => m.IsHealthy))
        + $"; sick: {string.Join(", ", view.Machines.SelectMany(static m => m.LastingFaults))}"
        + string.Concat(view.Machines.Select(static m => $"\n  {m} of {m.Group} {Describe(m)}"));

    private static string Describe(Machine machine) =>
        machine.Process is { Lifetime.IsAlive: true, Replica: { } replica } process
            ? $"{(replica.Ready ? "serves" : "loads")}, {Role(replica)}, {Vote(replica)}, "
                + $"in {Progress.Describe(process.Membership.State)}; registry {Registry(replica)}; "
                + $"{replica.Data.Tombstones} tombstones, {replica.Data.MemoryBytes} bytes"
                + (replica.Groups.Map.Move is { } move ? $"; a move is {move.Phase}" : "")
            : "is down";

    private static string Role(Replica replica) => replica.Leadership switch
    {
        { IsLeading: true } => "leads",
        { IsClaiming: true } => "claims the lead",
        var other => $"follows {other.LeaderName ?? "nobody"}",
    };

    private static string Vote(Replica replica) =>
        replica.Quorum.IsVoting ? "votes" : $"does not vote ({replica.Quorum.Electorate.Pending})";

    private static string Registry(Replica replica) => $"{replica.Status.Registry.Hash & 0xffff:x4} " + string.Join(
        ' ', replica.Status.Replicas.Select(static r => $"{r.Name}/{r.State}{(r.Votes ? "/voter" : "")}"));
}
