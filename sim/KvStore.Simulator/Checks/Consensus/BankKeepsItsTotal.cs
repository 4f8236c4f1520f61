using System.Globalization;
using KvStore.Client;
using KvStore.Simulator.Clients.Generators;
using KvStore.Simulator.Linearizability;

namespace KvStore.Simulator.Checks.Consensus;

/// <summary>Transfers are atomic and isolated: every read of all accounts finds their initial total.</summary>
internal sealed class BankKeepsItsTotal(RunView view) : StrongInvariant(view)
{
    public override string Name => "the bank keeps its total";

    public override bool Applies => View.Plan.Workload.HasMultiKeyHistories;

    public override void AtEnd()
    {
        foreach (var reads in TransactionsOn(MultiKeyCommands.Account))
        {
            if (!Array.TrueForAll(reads, static read => read is { Command: "GET" or "MGET", Outcome: Outcome.Ok })
                || reads[0].Return >= EndOf(reads[0].Arguments[1]))
                continue;
            Checked();
            var total = reads.SelectMany(static read => read.Command == "MGET" ? read.Reply!.Items : [read.Reply!])
                .Where(static balance => balance.Kind != ReplyKind.Null)
                .Sum(static balance => long.Parse(balance.Bytes.Span, CultureInfo.InvariantCulture));
            if (total != 0)
                Fail($"the total is {total}, not 0, in {string.Join(", ", reads.AsEnumerable())}");
        }
    }
}
