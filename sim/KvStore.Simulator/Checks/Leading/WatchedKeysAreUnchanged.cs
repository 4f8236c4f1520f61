using KvStore.Simulator.Clients;
using KvStore.Simulator.Clients.Generators;
using KvStore.Simulator.Ledgers;
using KvStore.Simulator.Linearizability;

namespace KvStore.Simulator.Checks.Leading;

/// <summary>
/// Within a <see cref="StablePeriod"/>, a transaction commits only if its watched key is unchanged. Clients read the
/// key after WATCH, and again in the transaction.
/// </summary>
internal sealed class WatchedKeysAreUnchanged(RunView view) : Invariant(view)
{
    // The read that followed each client's last WATCH.
    private readonly Dictionary<int, ClientOperation> _watched = [];

    public override string Name => "watched keys are unchanged";

    public override bool Applies => View.Plan.Workload is { UsesLeader: true, Collections: false };

    public override void OnReturned(ClientOperation operation)
    {
        if (operation is not { Outcome: Outcome.Ok, Arguments: [var command, var key, ..] })
            return;
        if (command == "WATCH")
            _watched[operation.Client] = View.History.Operations[operation.Id + 1];
        else if (command == "SET" && key.StartsWith(LeaderCommands.Watched, StringComparison.Ordinal))
            Check(_watched[operation.Client], View.History.Operations[operation.Id - 1]);
    }

    public override void AtEnd() => View.Periods.ReportGapsTo(this);

    private void Check(ClientOperation afterWatch, ClientOperation inTransaction)
    {
        if (View.Periods.Current is not { } period || afterWatch.Call < period.From)
            return;
        // A write from before the period may reach the leader at any time, but then loses to those of the period.
        if (!period.IsFirst && !(WriterOf(inTransaction) is { } writer && writer.Call >= period.From))
            return;
        // At the default levels a node without a leader flushes, and the leader may hear of it late.
        if (View.Plan is { IsCalm: false, Workload: { HasDefaultLevels: true, FlushRarity: > 0 } }
            && (WriterOf(afterWatch) is null || WriterOf(inTransaction) is null))
        {
            Omit("absent keys, where any node may flush");
            return;
        }
        Checked();
        if (afterWatch.Reply!.ToString() != inTransaction.Reply!.ToString())
            Fail($"a transaction committed although its watched key had changed: {afterWatch}, then {inTransaction}");
    }

    private ClientOperation? WriterOf(ClientOperation read) =>
        ValueText.LastNumber(read.Reply!.ToString()) is { } number ? View.Values.WriterOf(number) : null;
}
