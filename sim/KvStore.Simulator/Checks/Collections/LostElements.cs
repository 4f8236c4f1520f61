using KvStore.Core.Replication;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Clients.Generators;
using KvStore.Simulator.Ledgers;
using KvStore.Simulator.Linearizability;

namespace KvStore.Simulator.Checks.Collections;

/// <summary>
/// Accounts for every element at the end of a run. It is still there, or was delivered or trimmed, or a pop with an
/// unknown outcome has taken it. Each such pop accounts for as many elements as it asked for. A mutation that the
/// cluster lost whole is left to <see cref="Answers.AcknowledgedWritesSurvive"/>, which knows what each fsync policy
/// promises.
/// </summary>
internal static class LostElements
{
    /// <summary>Without faults, the leader hears within this time that a waiter's client has left.</summary>
    private static readonly TimeSpan Withdrawal = TimeSpan.FromSeconds(2);

    /// <summary>Describes the first element that is missing without a reason; null if there is none.</summary>
    /// <param name="view">The run.</param>
    /// <param name="present">The elements that the collections have.</param>
    /// <param name="excuse">Is told if only a waiter that outlasted its leader explains a loss.</param>
    public static string? Find(RunView view, IReadOnlySet<long> present, Action<string>? excuse = null)
    {
        // Clients abandon so many waits that these would excuse any loss, so the node's unread reply counts.
        var operations = view.History.Operations.Select(static operation => operation.Unread ?? operation).ToList();
        var popped = operations
            .Where(static operation => operation.Command is not ("LMOVE" or "BLMOVE" or "XREADGROUP"))
            .SelectMany(ElementCalls.Delivered)
            .Select(static taken => ValueText.LastNumber(taken.Element))
            .ToHashSet();
        var takers = operations
            .Where(MayTakeUnseen)
            .Select(operation => new Taker(operation, view.Plan.IsCalm))
            .ToList();
        var missing = view.Elements.Last.Values
            .Where(last => !present.Contains(last.Element) && !popped.Contains(last.Element))
            .Where(last => !IsForked(view, last))
            .Where(last => IsKept(view.Of(last.Written), last.Written));
        var unmatched = missing.OrderBy(static last => last.RemovedAt).Where(last => !TryMatch(last, takers, []))
            .ToList();
        if (unmatched.Count == 0)
            return null;
        takers.AddRange(operations.Where(operation => IsBlockingPop(operation) && MayBeOrphaned(view, operation))
            .Select(static operation => new Taker(operation, isCalm: false) { IsParked = true }));
        excuse?.Invoke("a lost leader had just served a blocked client, which waited on");
        return unmatched.Find(last => !TryMatch(last, takers, [])) is { } lost
            ? $"{lost.Key} lost an element at {lost.RemovedAt}: {view.Elements.PusherOf(lost.Element)}"
            : null;
    }

    /// <summary>The group that accepted an element still covers it after a later owner has lost its data.</summary>
    public static bool IsForked(RunView view, Placement placement) =>
        view.Forks.Cause is not null && view.Forks.HoldersOf(Covering.SlotOf(placement.Key)).Any(view.Forks.Affects);

    // Bipartite matching by augmenting paths: a pop of two keys may be needed for the other one.
    private static bool TryMatch(Placement placement, List<Taker> takers, HashSet<Taker> tried)
    {
        var candidates = takers.FindAll(taker => taker.MayHaveTaken(placement) && tried.Add(taker));
        var found = candidates.Find(static taker => taker.HasRoom) ?? candidates.Find(
            taker => taker.Taken.Find(other => TryMatch(other, takers, tried)) is { } moved
                && taker.Taken.Remove(moved));
        found?.Taken.Add(placement);
        return found is not null;
    }

    private static bool MayTakeUnseen(ClientOperation operation) =>
        ElementCalls.Sources(operation).Count > 0
        && operation is { Outcome: Outcome.Unknown } or { Outcome: Outcome.Ok, Command: "XTRIM" }
        // A move adds what it takes to its destination.
        && operation.Command is not ("LMOVE" or "BLMOVE");

    private static bool IsBlockingPop(ClientOperation operation) =>
        operation.Command is ['B', ..] and not "BLMOVE" && ElementCalls.Sources(operation).Count > 0;

    private static bool MayBeOrphaned(RunView view, ClientOperation operation) => !view.Plan.Workload.IsStrong
        && !IsOwedItsElement(view, operation)
        && view.Cluster.WaitersOrphanedAt.Exists(at => operation.Call <= at && !(operation.Return < at));

    // Clients abandon the waits that have no timeout.
    private static bool IsOwedItsElement(RunView view, ClientOperation operation) => view.Plan.HasOnlySingleLosses
        && view.OutageDuring(operation) is null
        && !CollectionCommands.BlocksForever(operation.Arguments);

    // A group that was removed has passed on what all its nodes had.
    private static bool IsKept(RunView group, Written written) =>
        (group.Running.Any() ? group.Running : group.Machines)
            .All(machine => machine.Process?.LastReplica is { } replica && Covers(replica, written));

    private static bool Covers(Replica replica, Written written) =>
        Math.Max(replica.Status.Vector()[written.Origin].Number, replica.Status.Collected[written.Origin].Number)
        >= written.Number;

    private sealed class Taker(ClientOperation operation, bool isCalm)
    {
        private readonly (string[] Keys, int Count) _sources = ElementCalls.Sources(operation);

        public List<Placement> Taken { get; } = [];

        /// <summary>It stands for a parked call whose leader was lost, so its key was empty when it began.</summary>
        public bool IsParked { get; init; }

        // A trim's reply says how many entries it has removed.
        public bool HasRoom => Taken.Count < (IsAnswered ? operation.Reply!.Integer : _sources.Count);

        private bool IsAnswered => operation.Outcome == Outcome.Ok && !IsParked;

        public bool MayHaveTaken(Placement placement) =>
            operation.Call <= (IsParked ? placement.At : placement.RemovedAt)
            && (IsAnswered
                ? placement.RemovedAt <= operation.Return
                : !isCalm || placement.RemovedAt <= operation.Return + Withdrawal)
            && _sources.Keys.Contains(placement.Key);
    }
}
