namespace KvStore.Node.Healing;

/// <summary>
/// Tracks the other clusters that a node hears, and decides when it moves to one. A node without its group's majority
/// has little to lose, and moves after one round trip. Pure: pictures and the time go in.
/// </summary>
internal sealed class SplitWatch
{
    /// <summary>How often a node that has its group's majority probes for other clusters.</summary>
    public const long ProbeIntervalMs = 5000;

    /// <summary>How often any other node does, and one that has found another cluster of its database.</summary>
    public const long UrgentProbeIntervalMs = 500;

    /// <summary>How long two sides that each have a group's majority must agree before one is interrupted.</summary>
    public const long StableMs = 5000;

    /// <summary>Time for a new member to hear its peers, and for a founder to admit those who elected it.</summary>
    public const long NewMemberMs = 2000;

    /// <summary>Two rounds and a half: one lost answer is no silence.</summary>
    public const long SilentMs = 12_500;

    /// <summary>Others remembered at once: as many as a sighting can list.</summary>
    public const int MaxOthers = HealingCodec.MaxSeen - 1;

    /// <summary>A longer gap between two answers ends an agreement.</summary>
    private const long AnswerGapMs = 4 * UrgentProbeIntervalMs;

    /// <summary>A member that leaves is silent within seconds, so only the last few matter.</summary>
    private const int MaxLeavers = 64;

    private readonly List<OtherCluster> _others = [];
    private readonly Queue<PicturedMember> _leavers = new();
    private (PicturedMember Self, long SinceMs) _membership;

    /// <summary>The other clusters that were heard lately.</summary>
    public IReadOnlyList<OtherCluster> Others => _others;

    /// <summary>The identities of those that this node recognises: what its own picture says that it sees.</summary>
    public IReadOnlyList<ulong> Seen => [.. _others.Where(static o => o.IsRecognised).Select(static o => o.Picture.Id)];

    /// <summary>Notes a member that leaves in order. Until it exits, it describes a cluster that it has left.</summary>
    public void OnLeaving(PicturedMember member)
    {
        if (_leavers.Count == MaxLeavers)
            _leavers.Dequeue();
        _leavers.Enqueue(member);
        _others.RemoveAll(o => o.Picture.Author == member);
    }

    /// <summary>Records a sighting, and returns whether this node should move to the sender's cluster now.</summary>
    /// <param name="mine">This node's own cluster, as it is now.</param>
    /// <param name="sighting">The message.</param>
    /// <param name="isRecognised">Whether the sender's cluster has this node's database.</param>
    /// <param name="hasQuorum">Whether this node hears most voters of its own group.</param>
    /// <param name="nowMs">The time, on a clock that does not run backwards.</param>
    public bool OnSighting(ClusterPicture mine, Sighting sighting, bool isRecognised, bool hasQuorum, long nowMs)
    {
        Tick(mine, nowMs);
        var theirs = sighting.Picture;
        if (_leavers.Contains(theirs.Author))
            return false;
        var known = _others.Find(o => o.Picture.Overlaps(theirs));
        _others.RemoveAll(o => o.Picture.Overlaps(theirs) || o.Picture.Author.Address == theirs.Author.Address);
        var isNewMember = nowMs - _membership.SinceMs < NewMemberMs;
        // Members of a cluster hear of a new one at different times.
        if (Sides.IsLesser(mine, theirs) is not { } isLesser || _others.Count == MaxOthers
            || (isNewMember && theirs.Members.Any(mine.Members.Contains))
            || (theirs.Members.Contains(mine.Author) && !isLesser && !isRecognised))
            return false;
        var other = new OtherCluster(theirs, isRecognised, isLesser, nowMs);
        if (known is not null && known.IsGreater == isLesser && nowMs - known.AnsweredMs <= AnswerGapMs)
            other = other with { AgreedSinceMs = known.AgreedSinceMs, AnsweredMs = known.AnsweredMs };
        // An answer shows that both directions work, and that the other side has compared the same two pictures.
        var isAgreed = sighting.IsAnswer && isRecognised && theirs.Sees.Contains(mine.Id);
        if (isAgreed)
            other = other with { AgreedSinceMs = other.AgreedSinceMs ?? nowMs, AnsweredMs = nowMs };
        _others.Add(other);
        // A majority that shares a member with this cluster has removed this node, which needs no agreement.
        if (sighting.IsAnswer && isLesser && !hasQuorum && theirs.HasMajority == true
            && !theirs.Members.Contains(mine.Author) && theirs.Members.Any(mine.Members.Contains))
            return true;
        return isAgreed && isLesser
            && (hasQuorum ? nowMs - other.AgreedSinceMs >= StableMs : !isNewMember || theirs.HasMajority == true);
    }

    /// <summary>Whether to obey a move. Its sender may be the only node that reaches the target.</summary>
    public bool Obeys(Move move, bool hasQuorum, long nowMs) => !move.IsAutomatic || !hasQuorum || _others.Exists(
        o => nowMs - o.AnsweredMs <= AnswerGapMs && move.To.Contains(o.Picture.Author.Address, StringComparer.Ordinal));

    /// <summary>Time has passed: forgets the clusters that are silent, or have merged with this one.</summary>
    public void Tick(ClusterPicture mine, long nowMs)
    {
        if (mine.Members.Count == 0 || _membership.Self != mine.Author)
        {
            _membership = (mine.Members.Count == 0 ? default : mine.Author, nowMs);
            _others.Clear();
        }
        _others.RemoveAll(o => nowMs - o.HeardMs > SilentMs || o.Picture.Overlaps(mine)
            || (mine.IsSettled && mine.Members.Any(m => m.Address == o.Picture.Author.Address)));
    }
}

/// <summary>Another cluster, as it was heard last.</summary>
/// <param name="Picture">Its own description.</param>
/// <param name="IsRecognised">It has this node's database.</param>
/// <param name="IsGreater">It stays when the two merge.</param>
/// <param name="HeardMs">When it was heard.</param>
internal sealed record OtherCluster(ClusterPicture Picture, bool IsRecognised, bool IsGreater, long HeardMs)
{
    /// <summary>Since when both sides have recognised each other, and agreed which stays; otherwise null.</summary>
    public long? AgreedSinceMs { get; init; }

    /// <summary>When it last confirmed that.</summary>
    public long? AnsweredMs { get; init; }
}
