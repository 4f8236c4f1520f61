using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Consensus;

/// <content>
/// A voter that has lost data, and has synced with all others. Unless half of the voters are intact, a commit may be
/// lost on all of them, and only an operator can accept that.
/// </content>
internal sealed partial class Electorate
{
    // The last commit beyond a gap, before the sessions began. A later gap is only a lost message.
    private OriginMark? _gapEnd;

    // A peer's tail at the beginning of the gap. This replica's own may be beyond it, and must stay.
    private Proposal? _gapTail;

    /// <summary>In memory only: consent that a restart loses is asked for again.</summary>
    public bool IsLossAccepted { get; set; }

    /// <summary>True if only <see cref="IsLossAccepted"/> can give this replica its vote back.</summary>
    public bool AwaitsConsent
    {
        get
        {
            if (!IsDamaged || HasConsent)
                return false;
            // A replica that this one has not synced with yet may still have the missing commits.
            if (_gapEnd is not { } end || !HasMetAll)
                return false;
            return tail.Committed < end.Number || !HasWitnesses;
        }
    }

    // A node without peers starts on a damaged folder only by an operator's setting.
    private bool HasConsent => IsLossAccepted || registrations.Registry.Current.All(entry => IsSelf(entry.ReplicaId));

    private bool HasWitnesses => new Voters(Voters.Count).MeetsEveryMajority(
        Voters.Count(v => _gathered.TryGetValue(v.ReplicaId, out var vote) && !vote.IsDamaged));

    private bool HasMetAll =>
        Array.TrueForAll(_everVoted, one => IsSelf(one.ReplicaId) || _gathered.ContainsKey(one.ReplicaId));

    // True if the epoch must wait for another step.
    private bool StepOverGap()
    {
        if (_gapEnd is null && tail.LastBeyond != default)
            _gathered.Clear();
        var end = _gapEnd ??= tail.LastBeyond;
        if (tail.Committed >= end.Number || !HasConsent || !HasMetAll)
            return false;
        // A tail may be the last copy of the next commit. As for a new leader, the highest term counts.
        var newest = NewestNext(tail.Proposal, _gapTail);
        if (RequestTailAbove(newest?.Term ?? default))
            return true;
        _gapTail = null;
        if (newest is not null && TryCommit(newest.Entry))
            return true;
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

    // An entry that overlaps a later commit was never chosen. The peers fetch the others like any that they missed.
    private bool TryCommit(Mutations entry)
    {
        if (stream.Origins.Of(entry.Origin).Beyond is [var next, ..] && entry.Last < next.First)
            stream.Commit(entry, isPublished: false, wasDrafted: false);
        return tail.Committed >= entry.Last;
    }
}
