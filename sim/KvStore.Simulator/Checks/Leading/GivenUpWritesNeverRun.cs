using KvStore.Core.Replication.Consistency;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Ledgers;

namespace KvStore.Simulator.Checks.Leading;

/// <summary>
/// When a client is told that its write was lost with a link, the write has run or never will. So it cannot overwrite
/// the client's later ones. Above level leader, a later leader may still commit it.
/// </summary>
internal sealed class GivenUpWritesNeverRun(RunView view) : Invariant(view)
{
    private readonly HashSet<ClientOperation> _givenUp = [];

    public override string Name => "given-up writes never run";

    public override bool Applies =>
        View.Plan is { Forwards: true, IsCalm: false, Workload.Level: <= ConsistencyLevel.Leader };

    public override void OnReturned(ClientOperation operation)
    {
        if (operation.Reply?.ToString().Contains("failed or did not answer", StringComparison.Ordinal) != true)
            return;
        _givenUp.Add(operation);
        Checked();
    }

    public override void OnAccepted(Written written)
    {
        if (!written.Rule.Exists
            && ValueText.LastNumber(written.Value) is { } number
            && View.Values.WriterOf(number) is { } writer
            && _givenUp.Contains(writer)
            && (View.Values.MutationOf(number) ?? written) == written)
            Fail($"{writer} ran after it was given up: {written}");
    }
}
