using System.Runtime.InteropServices;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage.Sets;

/// <summary>How many members there are, by kind.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct MemberTally
{
    /// <summary>What a tombstone takes in any page, about. Its name may be packed, so it is not counted.</summary>
    public const int BytesPerTombstone = 16;

    public int Count;

    /// <summary>Those with a value, including expired ones that have not been found yet.</summary>
    public int Live;

    /// <summary>Those with a value that were written with a deadline of their own.</summary>
    public int Expiring;

    /// <summary>The tombstones of expired values.</summary>
    public int Lapsed;

    /// <summary>Those of them that are of kind <see cref="EntryKind.Missing"/>.</summary>
    public int Missing;

    /// <summary>The bytes of the values that are only on disk.</summary>
    public long ColdBytes;

    public readonly long TombstoneBytes => (long)BytesPerTombstone * (Count - Live);

    public void Add(EntryKind kind, long expiresAtMs, int by)
    {
        Count += by;
        if (kind == EntryKind.Value)
        {
            Live += by;
            Expiring += expiresAtMs != 0 ? by : 0;
            return;
        }
        Lapsed += kind >= EntryKind.Expired ? by : 0;
        Missing += kind == EntryKind.Missing ? by : 0;
    }
}

/// <summary>Sums over the members of one type under one key, by which they are judged in constant time.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct MemberSums
{
    /// <summary>An upper bound of the members' versions, which one of them has had.</summary>
    public VersionStamp Newest;

    /// <summary>An upper bound of the clocks of the members that have a value or have expired.</summary>
    public ulong NewestValueClock;

    /// <summary>Bounds on the members with a value.</summary>
    public MemberBounds Bounds;

    public MemberTally Tally;

    /// <summary>Counts a member, and widens the bounds for it.</summary>
    public void Add(VersionStamp version, EntryKind kind, long expiresAtMs)
    {
        if (version > Newest)
            Newest = version;
        if (kind != EntryKind.Deleted)
            NewestValueClock = Math.Max(NewestValueClock, version.Clock);
        if (Tally.Live == 0)
            Bounds = MemberBounds.Empty;
        if (kind == EntryKind.Value)
            Bounds.Include(version.Clock, expiresAtMs);
        Tally.Add(kind, expiresAtMs, +1);
    }

    /// <summary>False if it is certain, without a walk, that no member with a value has expired.</summary>
    public readonly bool MayHaveExpired(in ExpiryRule rule, long nowMs) =>
        Bounds.OldestClock < rule.FromClock
        || (rule.HasPassed(nowMs) && rule.Governs(new(Bounds.OldestClock, IncarnationId.None)))
        || (Tally.Expiring > 0 && Bounds.EarliestOwnMs <= nowMs && !OverridesOwnDeadlines(rule));

    /// <summary>True if it is certain, without a walk, that every member has expired.</summary>
    public readonly bool HasExpiredWhole(in ExpiryRule rule, long nowMs) =>
        rule.Exists
            ? NewestValueClock < rule.FromClock || (rule.HasPassed(nowMs) && Governs(rule, NewestValueClock))
            : Tally.Expiring == Tally.Live && Bounds.LatestOwnMs <= nowMs;

    /// <summary>
    /// The deadline of the members with a value, if it is certain that all have the same; 0 for never.
    /// </summary>
    public readonly long? SharedDeadline(in ExpiryRule rule)
    {
        if (!rule.Exists && Tally.Expiring < Tally.Live)
            return 0;
        if (!rule.Exists)
            return Bounds.EarliestOwnMs == Bounds.LatestOwnMs ? Bounds.LatestOwnMs : null;
        return Bounds.OldestClock >= rule.FromClock && Governs(rule, NewestValueClock) && OverridesOwnDeadlines(rule)
            ? rule.DeadlineMs
            : null;
    }

    private readonly bool OverridesOwnDeadlines(in ExpiryRule rule) =>
        Tally.Expiring == 0 || (Bounds.EarliestOwnMs > rule.SinceMs && Governs(rule, Bounds.NewestOwnClock));

    private static bool Governs(in ExpiryRule rule, ulong upToClock) =>
        rule.Governs(new(upToClock, new IncarnationId(ulong.MaxValue)));
}

/// <summary>
/// Bounds on the clocks of members, and on the deadlines that some were written with. They may be loose.
/// </summary>
[StructLayout(LayoutKind.Sequential)]
internal struct MemberBounds
{
    public ulong OldestClock;
    public long EarliestOwnMs;
    public long LatestOwnMs;

    /// <summary>The newest clock among the members with a deadline of their own.</summary>
    public ulong NewestOwnClock;

    public static MemberBounds Empty => new() { OldestClock = ulong.MaxValue, EarliestOwnMs = long.MaxValue };

    public void Include(ulong clock, long expiresAtMs)
    {
        OldestClock = Math.Min(OldestClock, clock);
        if (expiresAtMs == 0)
            return;
        EarliestOwnMs = Math.Min(EarliestOwnMs, expiresAtMs);
        LatestOwnMs = Math.Max(LatestOwnMs, expiresAtMs);
        NewestOwnClock = Math.Max(NewestOwnClock, clock);
    }
}
