using KvStore.Simulator.Checks.Consensus;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Clients.Generators;
using KvStore.Simulator.Ledgers;
using KvStore.Simulator.Linearizability;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Checks.Leading;

/// <summary>
/// Within a <see cref="StablePeriod"/>, a cluster at level leader behaves as one node: each key's history is
/// linearizable, and transactions and scripts are atomic across keys. Without faults, the default levels do too,
/// and so they do at the survivors of single losses.
/// </summary>
internal sealed class LeaderIsLinearizable(RunView view) : Invariant(view)
{
    private readonly Dictionary<RunView, Written> _last = [];

    public override string Name => "the leader is linearizable";

    public override bool Applies => View.Plan.Workload is { UsesLeader: true, IsStrong: false } clients
        && (View.Plan.IsCalm || (!clients.Collections && (!clients.HasDefaultLevels || NeverFallsBack)));

    private bool NeverFallsBack => View.Plan.HidesLosses || View.Plan.AcknowledgesByMajority;

    // A history shows a missed write only if a client uses that key in time, so each handover is also checked directly.
    public override void OnAccepted(Written written)
    {
        if (!View.Plan.IsCalm)
            return;
        var group = View.Of(written);
        if (_last.TryGetValue(group, out var last) && last.Origin != written.Origin)
        {
            Checked();
            if (View.Cluster.Running.Any(static m => m.Process!.Replica?.Leadership.LastLoadMove is not null))
                View.Coverage.Hit("check a leader that has followed its clients");
            var status = View.Cluster.Running.Select(static m => m.Process!.Replica)
                .First(replica => replica?.Incarnation == written.Origin)!.Status;
            if (Math.Max(status.Vector()[last.Origin].Number, status.Collected[last.Origin].Number) < last.Number)
                Fail($"a new leader accepted {written} without the old leader's {last}");
        }
        _last[group] = written;
    }

    public override void OnReturned(ClientOperation operation)
    {
        if (operation is not { Outcome: Outcome.Ok, Arguments: [_, var key, ..] }
            || !key.StartsWith(LeaderCommands.Twin, StringComparison.Ordinal))
            return;
        // Anti-entropy repairs a follower key by key.
        var isWhole = View.Plan.IsCalm || (View.Plan.HidesLosses && View.OutageDuring(operation) is null);
        if (isWhole && operation.Reply!.Items is [var a, var b] && a.ToString() != b.ToString())
            Fail($"half of a transaction is visible: {operation}");
        if (operation.Arguments is not ["INCR", [.., 'b']] || View.Periods.Current is not { IsFirst: true })
            return;
        var twin = View.History.Operations[operation.Id - 1];
        if (twin.Reply!.ToString() != operation.Reply!.ToString())
            Fail($"a transaction was not atomic: {twin} and {operation}");
    }

    public override void AtEnd()
    {
        if (View.Plan.Workload.Collections)
            return;
        View.Periods.ReportGapsTo(this);
        var (beginningMs, earlyMs) =
            (MachineClock.Beginning.ToUnixTimeMilliseconds(), View.EarlyMs);
        foreach (var (key, calls) in QuorumIsLinearizable.Split(this))
        {
            // Each node expires a key by its own clock.
            if (!View.Plan.IsCalm && key.StartsWith(LeaderCommands.Lease, StringComparison.Ordinal))
            {
                Omit("keys that expire, under faults");
                continue;
            }
            foreach (var period in View.Periods.All)
                Check(new KeySegments(key, period.HistoryOf(calls), beginningMs, earlyMs));
        }
    }
}
