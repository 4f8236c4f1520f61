using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.MutationStreams;
using KvStore.Core.Versioning;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Ledgers;
using KvStore.Simulator.Linearizability;

namespace KvStore.Simulator.Checks.Leading;

/// <summary>
/// With <c>wait-for-copy</c>, the loss of a node loses no write that a client was told of or has read. A lost leader's
/// successor has those before it serves, and no other write of that leader takes effect later. The histories of
/// counters, queues and transactions are judged too, because such a run is one <see cref="StablePeriod"/>. Under any
/// faults, a node that returns discards only writes that no client has seen.
/// </summary>
internal sealed class CopiesSurviveALoss(RunView view) : Invariant(view)
{
    // The last mutation of each origin that a reply has shown.
    private readonly Dictionary<IncarnationId, (Written Written, ClientOperation By)> _shown = [];

    // For each lost leader, the number with which its group went on; null until that has a leader again.
    private readonly Dictionary<IncarnationId, long?> _lost = [];

    public override string Name => "copies survive a loss";

    public override bool Applies => View.Plan.HasCopies;

    private string? MajorityLoss => View.Plan is { MayUseTerms: true, HasDisasters: true }
        ? "a majority may have lost its power or its data"
        : null;

    public override void OnEnding(Machine machine)
    {
        // A follower writes only at level one, where nothing waits for the writes of another node.
        if (View.Plan.HasOnlySingleLosses && machine.Process!.Replica is { Leadership.IsClaiming: true } leader)
            _lost.TryAdd(leader.Incarnation, null);
    }

    public override void OnTruncating(Machine machine, TruncationItem truncation)
    {
        Checked();
        View.Coverage.Hit("uncopied writes were discarded");
        if (_shown.TryGetValue(truncation.Origin, out var shown) && shown.Written.Number > truncation.End.Number)
            FailUnless(MajorityLoss, $"{machine} drops {shown.Written}, after {shown.By}");
    }

    public override void OnReturned(ClientOperation operation)
    {
        if (operation.Outcome != Outcome.Ok)
            return;
        // A plain write that ran again is in two mutations, of which either may be lost.
        var mayRepeat = View.Plan is { HidesLosses: false, HasTerms: false, Workload.RepeatsPlainWrites: true };
        // Under auto, a read at level one waits for nothing. Nor does it without a majority, and nor does any read at a
        // node that refuses writes.
        var replica = View.Cluster.Machines[operation.Machine].Process?.Replica;
        var mayReadDirty = !View.Plan.CopiesAllCommands || replica?.CopyWait.State == CopyState.Refusing
            || (View.Plan.Workload.HasLevelOneCommands && replica?.Quorum.MissingMajority is not null);
        var values = mayRepeat ? [] : Writes.Done(operation).Concat(mayReadDirty ? [] : Reads.Of(operation));
        foreach (var (_, value) in values)
        {
            if (ValueText.LastNumber(value) is { } number)
                Show(View.Values.MutationOf(number), operation);
        }
        foreach (var element in ElementCalls.Pushed(operation))
            Show(View.Elements.First(ValueText.LastNumber(element)!.Value)?.Written, operation);
    }

    public override void AtCheckpoint(Machine machine)
    {
        if (machine.Process!.Replica is not { Ready: true } replica)
            return;
        foreach (var boundary in replica.Status.Boundaries.Where(_ => View.Plan.HasOnlySingleLosses))
            NoteFrozen(boundary);
        foreach (var (origin, kept) in _lost.ToList())
        {
            var number = NumberAt(replica, origin);
            // A frozen leader has yet to learn of its successor.
            if (number > kept && replica.Incarnation != origin)
                Fail($"{machine} has {origin} up to {number}, but the group has gone on after {kept}");
            if (kept is not null || !replica.Leadership.IsLeading)
                continue;
            _lost[origin] = number;
            Check(origin);
        }
    }

    public override void AtEnd()
    {
        if (View.Plan is not ({ HasOnlySingleLosses: true } or { AcknowledgesByMajority: true, HasDisasters: false }))
            return;
        foreach (var (written, by) in _shown.Values.Where(shown => View.Of(shown.Written) == View))
        {
            Checked();
            foreach (var machine in View.Running)
            {
                if (NumberAt(machine.Process!.Replica!, written.Origin) < written.Number)
                    Fail($"{machine} lacks {written} in the end, after {by}");
            }
        }
    }

    private static long NumberAt(Replica replica, IncarnationId origin) =>
        Math.Max(replica.Status.Vector()[origin].Number, replica.Status.Collected[origin].Number);

    // A frozen leader's process does not end.
    private void NoteFrozen(Boundary boundary)
    {
        if (boundary.Phase == BoundaryPhase.Recorded && _lost.TryAdd(boundary.Origin, boundary.End.Number))
            Check(boundary.Origin);
    }

    private void Show(Written? written, ClientOperation operation)
    {
        if (written is null || _shown.GetValueOrDefault(written.Origin).Written?.Number >= written.Number)
            return;
        // It keeps its value and not its number, which "acknowledged writes survive" checks.
        if (IsAnsweredAtOnce(written, operation))
            return;
        _shown[written.Origin] = (written, operation);
        Check(written.Origin);
    }

    private bool IsAnsweredAtOnce(Written written, ClientOperation operation) =>
        !View.Plan.CopiesAllCommands && LocalWrites.Include(written.WrittenClock)
        && View.Cluster.Machines[operation.Machine].Process?.LastReplica?.Leadership.UsesTerms == true;

    private void Check(IncarnationId origin)
    {
        if (_lost.GetValueOrDefault(origin) is not { } kept)
            return;
        Checked();
        if (_shown.TryGetValue(origin, out var shown) && shown.Written.Number > kept)
            Fail($"{shown.Written} was lost with its node, after {shown.By}");
    }
}
