using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Consensus;

/// <content>
/// A voter that has lost data, and has synced with all others. It then has every commit that is intact anywhere, and
/// votes again unless something shows that a commit is missing. Only an operator can accept such a loss.
/// </content>
internal sealed partial class Electorate
{
    // The last commit beyond a gap, before the sessions began. A later gap is only a lost message.
    private OriginMark? _gapEnd;

    // A peer's tail at the beginning of the gap. This replica's own may be beyond it, and must stay.
    private Proposal? _gapTail;

    /// <summary>In memory only: consent that a restart loses is asked for again.</summary>
    public bool IsLossAccepted { get; set; }

    /// <summary>
    /// The last number of the entries that this replica has applied or stored. While it is damaged, that is the one
    /// which its folder has recorded apart from the log, or null.
    /// </summary>
    public long? LastEntry { get => IsDamaged ? field : LastStored; set; }

    /// <summary>True if only <see cref="IsLossAccepted"/> can give this replica its vote back.</summary>
    public bool AwaitsConsent
    {
        get
        {
            if (!IsDamaged || HasConsent)
                return false;
            // A replica that this one has not caught up with yet may still have the missing commits.
            if (_gapEnd is null || !HasMetAll || !AreAllLevel)
                return false;
            if (HasOwnGap)
                return true;
            return HasSyncedWithAll() && !HasWitnesses && !HasDamagedPeerWithGap && !HasNoSignOfLoss;
        }
    }

    /// <summary>What <see cref="AwaitsConsent"/> is about, for an operator.</summary>
    public string Missing
    {
        get
        {
            var text = $"All voters together reach commit {tail.Committed}, but later commits may be lost";
            var last = Math.Max(_gapEnd?.Number ?? 0, LastEntry ?? 0);
            return last > tail.Committed ? $"{text}: this node had reached number {last}" : text;
        }
    }

    private long LastStored => tail.Proposal?.Entry.Last ?? tail.Committed;

    private bool HasOwnGap => tail.Committed < _gapEnd?.Number;

    // Whether sessions with all voters are enough for this damaged one.
    private bool HasEveryCommit
    {
        get
        {
            if (HasOwnGap)
                return false;
            if (HasWitnesses)
                return true;
            // The last copy of a commit may be beyond any peer's gap, where no session finds its number.
            return AreAllLevel && !HasDamagedPeerWithGap && (HasConsent || HasNoSignOfLoss);
        }
    }

    // A node without peers starts on a damaged folder only by an operator's setting.
    private bool HasConsent => IsLossAccepted || registrations.Registry.Current.All(entry => IsSelf(entry.ReplicaId));

    private bool HasWitnesses => new Voters(Voters.Count).MeetsEveryMajority(
        Voters.Count(v => _gathered.TryGetValue(v.ReplicaId, out var vote) && !vote.IsDamaged));

    private bool HasNoSignOfLoss => LastStored >= LastEntry && !Others.Select(StatusOf).Any(HasGap);

    // That peer closes its gap, or asks an operator.
    private bool HasDamagedPeerWithGap =>
        Others.Select(StatusOf).Any(status => status is { Vote.IsDamaged: true } && HasGap(status));

    private bool HasMetAll => Others.All(one => _gathered.ContainsKey(one.ReplicaId));

    // Then none has applied the next commit, not even beyond a gap: it would have closed that gap.
    private bool AreAllLevel =>
        Others.All(one => StatusOf(one)?.Applied[registrations.CommitOrigin].Number == tail.Committed);

    private IEnumerable<RegisteredReplica> Others => _everVoted.Where(one => !IsSelf(one.ReplicaId));

    private bool HasGap(ReplicaStatus? peer) => peer?.Open.Contains(registrations.CommitOrigin) == true;

    // A peer that serves has merged its readable records.
    private ReplicaStatus? StatusOf(RegisteredReplica other)
    {
        var status = registrations.ReportOf(other.ReplicaId)?.Status;
        return status is { Ready: true } && registrations.IsAgreed(other.Incarnation) ? status : null;
    }

    // True if the epoch must wait for another step.
    private bool StepOverGap()
    {
        if (_gapEnd is null && tail.LastBeyond != default)
            _gathered.Clear();
        var end = _gapEnd ??= tail.LastBeyond;
        if (!HasOwnGap || !HasMetAll || !AreAllLevel)
            return false;
        // The next number is decided, and a tail may be its last copy. As for a new leader, the highest term counts.
        var newest = NewestNext(tail.Proposal, _gapTail);
        if (RequestTailAbove(newest?.Term ?? default))
            return true;
        _gapTail = null;
        if (newest is not null && TryCommit(newest.Entry, end))
            return true;
        if (HasConsent)
            tail.SkipTo(end);
        return false;
    }

    private Proposal? NewestNext(params Proposal?[] tails) =>
        tails.Where(one => one?.Entry.First == tail.Committed + 1).MaxBy(static one => one!.Term);

    private bool RequestTailAbove(VersionStamp term)
    {
        var holder = Array.Find(_everVoted, one => _gathered.TryGetValue(one.ReplicaId, out var vote)
            && vote.Undecided.Number == tail.Committed + 1 && vote.Undecided.Term > term);
        if (holder is null)
            return false;
        if (peers.Find(holder.Incarnation) is { } peer)
            RequestTail(peer);
        return true;
    }

    // An entry that overlaps a later one was never chosen. The peers fetch the others like any that they missed.
    private bool TryCommit(Mutations entry, OriginMark end)
    {
        var next = stream.Origins.Of(entry.Origin).Beyond is [var first, ..] ? first.First : end.Number + 1;
        if (entry.Last < next)
            stream.Commit(entry, isPublished: false, wasDrafted: false);
        return tail.Committed >= entry.Last;
    }
}
