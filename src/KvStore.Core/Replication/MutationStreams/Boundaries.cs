using System.Runtime.InteropServices;

namespace KvStore.Core.Replication.MutationStreams;

// A leader that fails may have logged writes that no peer received. With CopyWait no client was told of them, and
// merging them later could undo acknowledged writes: a late pop would remove a job that nobody received. So the
// successor decides once where they end, as Kafka's leader epochs do. Every status carries the boundaries.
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
// Those are the rules of protocol 20. From 21 on, consensus decides each boundary, and none is lifted (Commits).

/// <summary>A limit on an origin's mutations while its boundary is being decided (<see cref="Fence"/>).</summary>
/// <param name="Origin">The previous leader.</param>
/// <param name="Number">Its last mutation that this replica takes.</param>
/// <param name="IsEnd">True if a proposed record ends the stream there, so that nobody waits for the rest.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct ExpectedLimit(IncarnationId Origin, long Number, bool IsEnd);

/// <summary>The last boundary of each lost leader. Those of two replicas merge in any order.</summary>
internal sealed class Boundaries(ReplicaContext context, Dictionary<IncarnationId, OriginProgress> progress)
{
    /// <summary>The writes of a leader that stays away for more failovers than this merge when it returns.</summary>
    private const int MaxBoundaries = 16;

    private ExpectedLimit? _expected;

    /// <summary>Those of the last record.</summary>
    public IReadOnlyList<Boundary> Decided => context.Term?.Boundaries ?? [];

    /// <summary>Those of protocol 20, newest first.</summary>
    public IReadOnlyList<Boundary> All { get; private set; } = [];

    /// <summary>A proposal binds only the process that has answered it, and so is not logged.</summary>
    public List<Boundary> Proposals => [.. All.Where(IsProposal)];

    /// <summary>Grows with each change.</summary>
    public long Changes { get; private set; }

    public static bool IsProposal(Boundary boundary) => boundary.Phase == BoundaryPhase.Proposed;

    public Boundary? Of(IncarnationId origin) => Find(Decided, origin) ?? Find(All, origin);

    public bool IsDecided(IncarnationId origin) => Find(Decided, origin) is not null;

    public bool IsRecorded(IncarnationId origin) => Of(origin) is { Phase: BoundaryPhase.Recorded };

    /// <summary>Whether a boundary of an origin is proposed or recorded.</summary>
    public bool Fences(IncarnationId origin) => LimitOf(origin) != long.MaxValue;

    /// <summary>The last mutation of an origin that this replica may take.</summary>
    public long LimitOf(IncarnationId origin) =>
        Of(origin) is { Phase: not BoundaryPhase.Lifted } boundary ? boundary.End.Number : long.MaxValue;

    /// <summary>The same, or less during an election.</summary>
    public long TakenUpTo(IncarnationId origin) =>
        _expected is { } limit && limit.Origin == origin ? Math.Min(limit.Number, LimitOf(origin)) : LimitOf(origin);

    /// <summary>The last mutation of an origin that is worth waiting for.</summary>
    public long EndOf(IncarnationId origin)
    {
        if (IsRecorded(origin))
            return LimitOf(origin);
        return _expected is { IsEnd: true } limit && limit.Origin == origin ? limit.Number : long.MaxValue;
    }

    /// <summary>Whether a replica with this vector has writes that this one must not take.</summary>
    public bool AreCrossedBy(VersionVector vector) =>
        Decided.Concat(All).Any(b => vector[b.Origin].Number > LimitOf(b.Origin));

    /// <summary>Takes and logs a committed record, unless a later one is known.</summary>
    public void Adopt(TermRecord record)
    {
        if (record.Generation != context.Registry.Generation || !Restore(record))
            return;
        context.StoredProtocol.Require(ProtocolVersion.Terms);
        context.Outbox.PersistNow(new TermItem(record));
        context.NeedsTick = true;
    }

    /// <summary>As <see cref="Adopt"/>, without the log. False if nothing has changed.</summary>
    public bool Restore(TermRecord record)
    {
        if (context.Term is { } known && known.Generation == record.Generation && known.Number >= record.Number)
            return false;
        (context.Term, _expected, Changes) = (record, null, Changes + 1);
        SetLimits();
        return true;
    }

    /// <summary>A rebuild may leave a fork, whose record could have a higher number than the kept history.</summary>
    public void ForgetRecord()
    {
        (context.Term, _expected, Changes) = (null, null, Changes + 1);
        SetLimits();
    }

    public void Expect(ExpectedLimit? limit)
    {
        if (_expected == limit)
            return;
        _expected = limit;
        SetLimits();
    }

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

    private static Boundary? Find(IReadOnlyList<Boundary> boundaries, IncarnationId origin)
    {
        for (var i = 0; i < boundaries.Count; i++)
        {
            if (boundaries[i].Origin == origin)
                return boundaries[i];
        }
        return null;
    }

    private void SetLimits()
    {
        foreach (var (origin, held) in progress)
            held.Limit = TakenUpTo(origin);
    }
}
