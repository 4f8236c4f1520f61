using KvStore.Core;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Clients.Generators;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Ledgers;
using KvStore.Simulator.Linearizability;

namespace KvStore.Simulator.Checks.Leading;

/// <summary>
/// No forwarded or routed request runs twice, on one node or on two. Clients send each value once, so no value has a
/// piece twice, and only one mutation may end with it. A command that changes a deadline may write it again.
/// Under faults, a plain write that only prefers the leader may run again, but never after its client has the reply.
/// So may any write whose first run is beyond the boundary of a lost leader, or was lost with the only replica.
/// <see cref="Collections.ElementsAreDeliveredOnce"/> checks pushes.
/// </summary>
internal sealed class RequestsRunOnce(RunView view) : Invariant(view)
{
    // The commands on deadlines that may still run, and their keys.
    private readonly Dictionary<ClientOperation, string> _renewals = [];

    // The last mutation of each ended process that its group's only replica has found in its log.
    private readonly Dictionary<IncarnationId, long> _recovered = [];

    public override string Name => "requests run once";

    public override bool Applies => View.Plan.Forwards;

    public override void OnCalled(ClientOperation operation)
    {
        var command = DatabaseCommands.Unwrap(operation.Arguments);
        if (command is ["EXPIRE" or "PEXPIRE" or "EXPIREAT" or "PEXPIREAT" or "PERSIST", _, ..]
            or ["HPEXPIRE" or "HPERSIST", _, ..])
            _renewals[operation] = command[1];
    }

    public override void OnReturned(ClientOperation operation)
    {
        if (operation.Outcome != Outcome.Unknown)
            _renewals.Remove(operation);
    }

    public override void OnRecovered(Machine machine)
    {
        if (View.Plan.GroupSize > 1)
            return;
        var replica = machine.Process!.Replica!;
        foreach (var (origin, mark) in replica.Leadership.Causality.Position())
        {
            if (origin != replica.Incarnation && origin != replica.Quorum.Sequencer.Origin)
                _recovered[origin] = mark.Number;
        }
    }

    public override void OnMerged(Written written) => Omit(MergedWrites);

    public override void OnAccepted(Written written)
    {
        if (written.Rule.Exists
            || ValueText.LastNumber(written.Value) is not { } number
            || View.Values.WriterOf(number) is not { } writer)
            return;
        Checked();
        if (writer.Command == "APPEND" && HasTwice(written.Value, number))
            Fail($"{writer} ran twice: {written}");
        if (View.Values.MutationOf(number) is not { } first || first.Version == written.Version)
            return;
        if (writer.Reply is null && (View.Boundaries.IsBeyond(first) || IsLostInCrash(first)))
            View.Values.Replace(number, written);
        else if (_renewals.ContainsValue(Covering.KeyOf(written.Key)))
            Omit("writes that a renewal may have repeated");
        else if (MayRunAgain(writer))
            View.Values.AddRepeat(number, written);
        else
            Fail($"{writer} ran twice: {first} and {written}");
    }

    private bool IsLostInCrash(Written write) =>
        write.Number > _recovered.GetValueOrDefault(write.Origin, long.MaxValue);

    private bool MayRunAgain(ClientOperation writer) =>
        View.Plan is { IsCalm: false, HidesLosses: false, HasTerms: false }
        && View.Plan.Workload is { RepeatsPlainWrites: true } clients
        && (clients.HasDefaultLevels || writer.IsWeak) && writer.Reply is null
        && (writer.Command is "MSET" or "HSET" or "HMSET" or "SETEX" or "PSETEX" or "PUT"
            || (writer.Command == "SET" && writer.Arguments is { Length: 3 } or [_, _, _, "PX" or "EX" or "PXAT", _]));

    private static bool HasTwice(ReadOnlySpan<char> value, long number)
    {
        ValueText.TakeCount(ref value);
        var times = 0;
        while (ValueText.TryTake(ref value, out _, out var piece))
            times += piece == number ? 1 : 0;
        return times > 1;
    }
}
