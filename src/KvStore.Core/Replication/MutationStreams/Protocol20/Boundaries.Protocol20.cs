namespace KvStore.Core.Replication.MutationStreams;

// Protocol 20 has no terms. A leader that fails may have logged writes that no peer received, and with CopyWait no
// client was told of them. Its successor decides where they end, and every status carries these boundaries.
//
// 1. Proposed. A claimant that hears every replica but the lost leader proposes a boundary (Handover). Each follower
//    raises it to what it has of that origin, and takes nothing beyond it. A follower adds those of lost claimants.
// 2. Recorded. Once all have answered and the claimant has fetched their writes, it records the boundary, and runs its
//    first command. A forwarded request without a receipt up to the boundary has not run, and runs now (Receipts).
// 3. A replica that has writes beyond a recorded boundary drops them if its log shows that no client was told of them
//    (Deposition, Truncation).
// 4. Lifted. Otherwise it has served as the other side of a partition. It lifts the boundary, and the writes merge. A
//    proposal that cannot be recorded is lifted too.
//
// No rule depends on time. A write is dropped only if every process that could have confirmed it is a witness of the
// boundary, and a witness confirms nothing beyond it.
//
// A boundary that was recorded before protocol 21 became active still applies, unless a record has one of that origin.

/// <content>The boundaries that no term has decided. Those of two replicas merge in any order.</content>
internal sealed partial class Boundaries
{
    /// <summary>The writes of a leader that stays away for more failovers than this merge when it returns.</summary>
    private const int MaxBoundaries = 16;

    /// <summary>Those of protocol 20, newest first.</summary>
    public IReadOnlyList<Boundary> All { get; private set; } = [];

    /// <summary>A proposal binds only the process that has answered it, and so is not logged.</summary>
    public List<Boundary> Proposals => [.. All.Where(IsProposal)];

    public static bool IsProposal(Boundary boundary) => boundary.Phase == BoundaryPhase.Proposed;

    /// <summary>Takes and logs a boundary, unless a later one is known.</summary>
    public void Merge(Boundary boundary)
    {
        if (!Restore(boundary))
            return;
        if (!IsProposal(boundary))
            context.Outbox.PersistNow(new BoundariesItem([boundary]));
        context.NeedsTick = true;
    }

    public void Lift(Boundary boundary) => Merge(boundary with { Phase = BoundaryPhase.Lifted, Witnesses = [] });

    /// <summary>As <see cref="Merge"/>, without the log. False if nothing has changed.</summary>
    public bool Restore(Boundary boundary)
    {
        if (Find(All, boundary.Origin) is { } known && !boundary.Outranks(known))
            return false;
        var merged = All.Where(other => other.Origin != boundary.Origin).Append(boundary)
            .OrderByDescending(static other => (other.AtMs, other.Origin)).Take(MaxBoundaries).ToList();
        if (merged.SequenceEqual(All))
            return false;
        (All, Changes) = (merged, Changes + 1);
        SetLimits();
        return true;
    }

    private long Protocol20LimitOf(IncarnationId origin) =>
        Find(All, origin) is { Phase: not BoundaryPhase.Lifted } boundary ? boundary.End.Number : long.MaxValue;
}
