using KvStore.Core.Replication;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Clients.Generators;
using KvStore.Simulator.Ledgers;
using KvStore.Simulator.Linearizability;

namespace KvStore.Simulator.Checks.Collections;

/// <summary>
/// Accounts for every element at the end of a run. It is still there, or was delivered or trimmed, or a pop whose reply
/// was lost may have taken it. A mutation that the cluster lost whole is left to
/// <see cref="Answers.AcknowledgedWritesSurvive"/>, which knows what each fsync policy promises.
/// </summary>
internal static class LostElements
{
    /// <summary>Without faults, the leader hears within this time that a waiter's client has left.</summary>
    private static readonly TimeSpan Withdrawal = TimeSpan.FromSeconds(2);

    /// <summary>Describes the first element that is missing without a reason; null if there is none.</summary>
    public static string? Find(RunView view, IReadOnlySet<long> present)
    {
        var popped = view.History.Operations
            .Where(static operation => operation.Command is not ("LMOVE" or "BLMOVE" or "XREADGROUP"))
            .SelectMany(ElementCalls.Delivered)
            .Select(static taken => ValueText.LastNumber(taken.Element))
            .ToHashSet();
        // In the order of their ends, so that the greedy matching below finds one if there is any.
        var takers = view.History.Operations
            .Where(operation => MayTakeUnseen(operation, view.Plan.IsCalm))
            .OrderBy(static operation => operation.Return)
            .Select(static operation => new Taker(operation))
            .ToList();
        var missing = view.Elements.Last.Values
            .Where(last => !present.Contains(last.Element) && !popped.Contains(last.Element))
            .Where(last => !IsForked(view, last))
            .Where(last => Covers(view.Of(last.Written).Running.First().Process!.Replica!, last.Written));
        foreach (var last in missing.OrderBy(static last => last.RemovedAt))
        {
            if (takers.Find(taker => taker.MayHaveTaken(last, view.Plan.IsCalm)) is not { } found)
                return $"{last.Key} lost an element at {last.RemovedAt}: {view.Elements.PusherOf(last.Element)}";
            // Under faults a waiter may lose one element at each leader.
            if (view.Plan.IsCalm || !CollectionCommands.Blocks(found.Operation.Arguments))
                found.Left--;
            view.Coverage.Hit("check elements trimmed or taken unseen");
        }
        return null;
    }

    /// <summary>The group that accepted an element still covers it after a later owner has lost its data.</summary>
    public static bool IsForked(RunView view, Placement placement) =>
        view.Forks.Cause is not null && view.Forks.HoldersOf(Covering.SlotOf(placement.Key)).Any(view.Forks.Affects);

    private static bool MayTakeUnseen(ClientOperation operation, bool isCalm) =>
        ElementCalls.Sources(operation).Count > 0
        && (operation.Outcome == Outcome.Unknown
            || operation.Command == "XTRIM"
            || (!isCalm && CollectionCommands.Blocks(operation.Arguments)))
        // A move adds what it takes to its destination.
        && operation.Command is not ("LMOVE" or "BLMOVE");

    private static bool Covers(Replica replica, Written written) =>
        Math.Max(replica.Status.Vector()[written.Origin].Number, replica.Status.Collected[written.Origin].Number)
        >= written.Number;

    private sealed class Taker(ClientOperation operation)
    {
        private readonly string[] _keys = ElementCalls.Sources(operation).Keys;

        public ClientOperation Operation => operation;

        public int Left { get; set; } = ElementCalls.Sources(operation).Count;

        public bool MayHaveTaken(Placement placement, bool isCalm) =>
            Left > 0
            && operation.Call <= placement.RemovedAt
            && (!isCalm || placement.RemovedAt <= operation.Return + Withdrawal)
            && _keys.Contains(placement.Key);
    }
}
