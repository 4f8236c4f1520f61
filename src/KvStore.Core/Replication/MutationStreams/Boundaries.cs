using System.Runtime.InteropServices;

namespace KvStore.Core.Replication.MutationStreams;

// A leader that fails may have logged writes that no majority received. No client was told of them, and merging them
// later could undo acknowledged writes: a late pop would remove a job that nobody received. So the record of the next
// term decides once where they end, as Kafka's leader epochs do (Takeovers). Every status carries the last record.
//
// 1. During the election, a voter already limits what it takes of the previous leader (Fence).
// 2. Once the record is committed, no replica takes a mutation beyond the boundary. A forwarded request without a
//    receipt up to the boundary has not run, and runs now (Receipts).
// 3. A replica that has writes beyond the boundary drops them (Deposition, Truncation).
//
// The head of Commits.cs shows why no acknowledged write lies beyond a boundary, unless a majority lost power.

/// <summary>A limit on an origin's mutations while its boundary is being decided (<see cref="Fence"/>).</summary>
/// <param name="Origin">The previous leader.</param>
/// <param name="Number">Its last mutation that this replica takes.</param>
/// <param name="IsEnd">True if a proposed record ends the stream there, so that nobody waits for the rest.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct ExpectedLimit(IncarnationId Origin, long Number, bool IsEnd)
{
    /// <summary>True if sync sessions must keep to it too.</summary>
    public bool BindsSessions { get; init; }
}

/// <summary>The last boundary of each lost leader.</summary>
internal sealed partial class Boundaries(ReplicaContext context, Dictionary<IncarnationId, OriginProgress> progress)
{
    private ExpectedLimit? _expected;

    /// <summary>Those of the last record.</summary>
    public IReadOnlyList<Boundary> Decided => context.Term?.Boundaries ?? [];

    /// <summary>Grows with each change.</summary>
    public long Changes { get; private set; }

    public Boundary? Of(IncarnationId origin) => Find(Decided, origin) ?? Find(All, origin);

    public bool IsDecided(IncarnationId origin) => Find(Decided, origin) is not null;

    public bool IsRecorded(IncarnationId origin) => Of(origin) is { Phase: BoundaryPhase.Recorded };

    /// <summary>Whether a boundary limits the mutations of an origin.</summary>
    public bool Fences(IncarnationId origin) => LimitOf(origin) != long.MaxValue;

    /// <summary>The last mutation of an origin that this replica may take.</summary>
    public long LimitOf(IncarnationId origin) => Find(Decided, origin)?.End.Number ?? Protocol20LimitOf(origin);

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

    /// <summary>A position without the mutations after each <see cref="EndOf"/>. None was acknowledged.</summary>
    public VersionVector Limit(VersionVector position) => new(position.Select(mark =>
        KeyValuePair.Create(mark.Key, mark.Value with { Number = Math.Min(mark.Value.Number, EndOf(mark.Key)) })));

    /// <summary>Whether a replica with this vector has writes that this one must not take.</summary>
    public bool AreCrossedBy(VersionVector vector) =>
        Decided.Concat(All).Any(b => vector[b.Origin].Number > LimitOf(b.Origin))
        || (_expected is { BindsSessions: true } limit && vector[limit.Origin].Number > limit.Number);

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
