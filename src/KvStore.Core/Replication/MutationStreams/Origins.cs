using KvStore.Core.Memory;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.MutationStreams;

/// <summary>How much of every origin's numbered mutations is held here, this replica's own included.</summary>
internal sealed partial class Origins(ReplicaContext context, Registrations registrations)
{
    private readonly Dictionary<IncarnationId, OriginProgress> _others = [];

    /// <summary>The mutations that were accepted here and not yet published.</summary>
    public PendingMutations Pending { get; private set; } = new(context.Identity.Incarnation);

    public Boundaries Boundaries => field ??= new(context, _others);

    /// <summary>The origins of others, and how much of each is held.</summary>
    public IReadOnlyDictionary<IncarnationId, OriginProgress> Others => _others;

    /// <summary>
    /// As <see cref="Vector"/>, of what is on stable storage and known there to be; the same where there is no log.
    /// Nothing while this replica loads: its keyspace is not what a vector claims.
    /// </summary>
    public VersionVector Synced =>
        context.Stage.IsServing ? context.Durability.SyncedOf(Vector()) : VersionVector.Empty;

    /// <summary>What the keyspace holds of every origin.</summary>
    public VersionVector Vector()
    {
        var entries = new List<KeyValuePair<IncarnationId, OriginMark>>(_others.Count + 1);
        // Stamping ticks: what this replica writes next is above all that its clock has shown.
        // Only a merge stamps lower, and recovery may still find one to do.
        var clock = context.Stage.HasUnmergedWrites || context.Stage.IsRecovering ? 0 : context.Clock.Last;
        entries.Add(new(context.Identity.Incarnation, new OriginMark(Pending.Last, clock)));
        foreach (var (origin, progress) in _others)
        {
            // What came and went without a write, as every restart may, is not carried along.
            if (progress.Mark.Number > 0
                || progress.IsClosed
                || (progress.Mark != default && !registrations.IsGone(origin)))
                entries.Add(new(origin, progress.Mark));
        }
        return new VersionVector(entries);
    }

    /// <summary>The clock up to which the writes of all other replicas have arrived.</summary>
    public ulong HeardClock()
    {
        var least = OriginMark.ClosedClock;
        foreach (var entry in registrations.Registry.Current)
        {
            if (entry.Complete && entry.ReplicaId != context.Identity.ReplicaId)
                least = Math.Min(least, Find(entry.Incarnation)?.Clock ?? 0);
        }
        foreach (var progress in _others.Values)
            least = progress.HasGap ? Math.Min(least, progress.Clock) : least;
        return least;
    }

    public OriginProgress? Find(IncarnationId origin) => _others.GetValueOrDefault(origin);

    public OriginProgress Of(IncarnationId origin)
    {
        if (!_others.TryGetValue(origin, out var progress))
            _others.Add(origin, progress = new OriginProgress { Limit = Boundaries.TakenUpTo(origin) });
        return progress;
    }

    /// <summary>The number up to which all of an origin's mutations are held.</summary>
    public long AppliedOf(IncarnationId origin) =>
        origin == context.Identity.Incarnation ? Pending.Last : Find(origin)?.Applied ?? 0;

    /// <summary>How many mutations beyond a recorded boundary are here. Entries without numbers count as one.</summary>
    public long CountBeyond(Boundary boundary)
    {
        var progress = Find(boundary.Origin);
        var last = progress is { Beyond: [.., var range] } ? range.Last : AppliedOf(boundary.Origin);
        if (last > boundary.End.Number)
            return last - boundary.End.Number;
        var seen = Boundaries.IsDecided(boundary.Origin) ? progress?.SeenOrderedBeyond : progress?.SeenBeyond;
        return seen > boundary.End.Clock ? 1 : 0;
    }

    /// <summary>
    /// True while a sync session has brought only some of the last leader's writes. No boundary fits such a keyspace.
    /// </summary>
    public bool HoldsPartOfTerm() => context.Term is { } record && Find(record.Leader) is { HasOpenWritesBeyond: true };

    public bool HoldsBeyond(IncarnationId origin) => Find(origin)?.HoldsBeyond == true;

    /// <summary>
    /// The newest clock of an origin's writes that are here although neither its number nor the watermark covers them;
    /// 0 for none. They came after a gap or without their numbers, as a flush version may.
    /// </summary>
    public ulong ClockBeyond(IncarnationId origin, FlushVersions flushes)
    {
        var progress = _others[origin];
        var beyond = Math.Max(progress.SeenBeyond, progress.Beyond.Count > 0 ? progress.Beyond[^1].Clock : 0);
        foreach (var (flush, _) in flushes.Newest.Clock > progress.Clock ? flushes.Bounds : [])
        {
            if (flush.Incarnation == origin && flush.Clock > progress.Clock)
                beyond = Math.Max(beyond, flush.Clock);
        }
        return progress.IsClosed && beyond <= context.Watermark.Clock ? 0 : beyond;
    }

    public void Remove(IncarnationId origin) => _others.Remove(origin);

    /// <summary>A peer that came and went without a word leaves nothing that could be missing.</summary>
    public void RemoveUnwritten(IncarnationId origin)
    {
        if (Find(origin) is { Known: 0, HoldsBeyond: false, IsClosed: false } && registrations.IsGone(origin))
            _others.Remove(origin);
    }

    /// <summary>Takes note of what a peer holds.</summary>
    public void Observe(ReplicaStatus status)
    {
        // An origin that has written nothing yet has a clock all the same, which tombstones wait for.
        Of(status.Replica);
        foreach (var (origin, mark) in status.Applied)
        {
            // So has one that this replica has never heard, because it started behind a broken link.
            if (origin != context.Identity.Incarnation && registrations.Registry.IsCurrent(origin))
                Of(origin);
            // That clock is the last commit's. Another replica's could only hide a fork.
            if (origin != registrations.CommitOrigin)
                Find(origin)?.ObserveMark(mark);
        }
    }

    /// <summary>What is held no longer counts.</summary>
    public void Clear() => _others.Clear();

    /// <summary>Marks a replica as forgotten in a registry, with a cutoff at its writes that are here.</summary>
    public ReplicaRegistry CutOff(ReplicaRegistry registry, RegisteredReplica entry) => registry.With(
        entry with { Forgotten = true, Cutoff = new(Find(entry.Incarnation)?.Clock ?? 0, entry.Incarnation) });

    /// <summary>What is accepted from now on is a new incarnation's. Nothing of the old one may be pending.</summary>
    public void BeginIncarnation()
    {
        var former = context.Identity.Incarnation;
        Of(former).CoverUpTo(new OriginMark(Pending.Last, context.Clock.Last));
        Of(former).NoteWrite(context.Reservation.LastLocal);
        var next = ByteHash.Mix(former.Value ^ 0x9e3779b97f4a7c15, context.Clock.Tick(context.NowMs));
        context.Identity.Incarnation = new IncarnationId(next == 0 ? 1 : next);
        _others.Remove(context.Identity.Incarnation);
        Pending = new PendingMutations(context.Identity.Incarnation);
    }
}
