using KvStore.Simulator.Clients;
using KvStore.Simulator.Clients.Generators;
using KvStore.Simulator.Linearizability;
using KvStore.Simulator.Linearizability.Transactions;

namespace KvStore.Simulator.Checks.Consensus;

/// <summary>Transactions and scripts that append to lists and read them are strictly serializable.</summary>
internal sealed class TransactionsAreSerializable(RunView view) : StrongInvariant(view)
{
    public override string Name => "transactions are serializable";

    public override bool Applies => View.Plan.Workload.HasMultiKeyHistories;

    public override void AtEnd()
    {
        var history = TransactionsOn(MultiKeyCommands.Log).Select(Judged).ToList();
        if (history.Exists(static transaction => transaction.Return is not null))
            Checked();
        if (ListAppendChecker.Check(history) is { } anomaly)
            Fail(anomaly);
    }

    private ListTransaction Judged(ClientOperation[] operations)
    {
        var first = operations[0];
        var isKnown = first.Outcome != Outcome.Unknown && first.Return < EndOf(first.Arguments[1]);
        var steps = operations.Where(o => o.Outcome != Outcome.Failed && (isKnown || o.Command == "RPUSH"))
            .Select(static o => o.Command == "RPUSH"
                ? (ListStep)new ListAppend(o.Arguments[1], o.Arguments[2])
                : new ListRead(o.Arguments[1], [.. o.Reply!.Items.Select(static item => item.ToString())]));
        return new($"#{first.Id}", first.Call, isKnown ? first.Return : null, [.. steps]);
    }
}
