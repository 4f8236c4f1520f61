using KvStore.Simulator.Clients;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Ledgers;

namespace KvStore.Simulator.Checks.Consensus;

/// <summary>
/// A promise of the levels above leader. It holds for as long as a majority keeps its data. Those about transactions
/// also hold at level leader under single losses.
/// </summary>
internal abstract class StrongInvariant(RunView view) : Invariant(view)
{
    public override bool Applies => View.Plan.Workload.IsStrong;

    public override void OnRebuildBegun(Machine machine) => View.Of(machine.Group).Majority.OnRebuildBegun(machine);

    public override void AtCheckpoint(Machine machine) => View.Of(machine.Group).Majority.Look();

    /// <summary>The transactions and single commands at those levels whose first key has a prefix.</summary>
    protected IEnumerable<ClientOperation[]> TransactionsOn(string prefix) => View.History.Operations
        .Where(static operation => operation is { IsWeak: false, Arguments.Length: > 1 })
        .Where(operation => operation.Arguments[1].StartsWith(prefix, StringComparison.Ordinal))
        .GroupBy(static operation => operation.Transaction)
        .Select(static transaction => transaction.ToArray())
        .Where(transaction => !Array.TrueForAll(transaction, IsRead) || !View.MayReadStale(transaction[0]));

    /// <summary>Until when it holds for a key, which depends on the groups that have had its slot.</summary>
    protected TimeSpan EndOf(string key)
    {
        var holders = View.Forks.HoldersOf(Covering.SlotOf(key)).ToList();
        var isForked = holders.Exists(View.Forks.Affects);
        // The watch errs towards excusing, and without disasters a majority always has its data.
        if (!isForked && !View.Plan.HasDisasters)
            return TimeSpan.MaxValue;
        // A database that was founded again may answer before the next checkpoint.
        if (View.Plan.HasDisasters)
            holders.ForEach(group => View.Of(group).Majority.Look());
        var end = (isForked ? View.Groups : holders.Select(View.Of)).Min(static group => group.Majority.SoundUntil);
        if (isForked && !View.IsAtRest && View.Forks.At < end)
        {
            Excuse(View.Forks.Cause);
            return View.Forks.At;
        }

        if (end < TimeSpan.MaxValue)
            Excuse("a majority lost its data");
        return end;
    }

    private static bool IsRead(ClientOperation operation) => operation.Command is "GET" or "MGET" or "LRANGE";
}
