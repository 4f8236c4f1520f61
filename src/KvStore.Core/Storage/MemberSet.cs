using System.Buffers.Binary;
using System.Runtime.InteropServices;
using KvStore.Core.Memory;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage;

/// <summary>
/// The members of one type under one key, in the <see cref="Arena"/>: indexes that are derived from their entries, and
/// sums that let a whole collection be judged or dropped in constant time. Tombstones have an index of their own, so
/// reads never pass them.
/// </summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct MemberSet
{
    /// <summary>The sum of the members' digest terms.</summary>
    public UInt128 Digest;

    /// <summary>The record of the key; for a dropped set, a bare copy that is in no bucket.</summary>
    public Record* Key;

    /// <summary>The key's set of the next lower type, which exists after a conflict or until it is collected.</summary>
    public MemberSet* Next;

    /// <summary>Members with a value, by sequence number. Empty for lists and streams.</summary>
    public CountedTree Arrivals;

    /// <summary>Members with a value, in the order of the type. Empty for hashes and sets.</summary>
    public CountedTree Sorted;

    /// <summary>Deleted and expired members, by sequence number.</summary>
    public CountedTree Tombstones;

    /// <summary>The latest version that any member has had.</summary>
    public VersionStamp Newest;

    /// <summary>An upper bound of the clocks of the members that have a value or have expired.</summary>
    public ulong NewestValueClock;

    /// <summary>Bounds on the members with a value.</summary>
    public MemberBounds Bounds;

    /// <summary>Bytes in the records of all members.</summary>
    public long Bytes;

    public long TombstoneBytes;

    /// <summary>How many members with a value were written with a deadline of their own.</summary>
    public int Expiring;

    /// <summary>How many tombstones are those of expired values.</summary>
    public int Lapsed;

    /// <summary>How many of those are of kind <see cref="EntryKind.Missing"/>.</summary>
    public int Missing;

    /// <summary>The sequence number of the last member that gained or lost its value. It may wrap around.</summary>
    public uint Sequence;

    /// <summary>The number by which members refer to it.</summary>
    public int Handle;

    public KeyType Type;

    /// <summary>True once its key was deleted. Its records are no longer entries, and only wait to be freed.</summary>
    public bool IsDropped;

    /// <summary>
    /// True once it was found to have expired as a whole. Its values then count as the tombstones that the sweep will
    /// make of them, and new members go into another set.
    /// </summary>
    public bool IsRetired;

    /// <summary>True while it is in the queue of sets with many tombstones.</summary>
    public bool IsCrowded;

    /// <summary>The members with a value, in the order that clients see.</summary>
    public readonly CountedTree Values => IsSorted ? Sorted : Arrivals;

    /// <summary>How many members have a value, including expired ones that have not been found yet.</summary>
    public readonly int Live => Values.Count;

    /// <summary>Whether it has values that were not found to have expired.</summary>
    public readonly bool HasValues => !IsRetired && Live > 0;

    public readonly int Count => Live + Tombstones.Count;

    /// <summary>Bytes in the records and, at least, in the indexes.</summary>
    public readonly long TotalBytes =>
        sizeof(MemberSet) + Bytes + (sizeof(nint) * ((long)Arrivals.Count + Sorted.Count + Tombstones.Count));

    /// <summary>The order of <see cref="Sorted"/>.</summary>
    public readonly MemberOrder Order => Type == KeyType.SortedSet ? MemberOrder.Score : MemberOrder.Name;

    private readonly bool IsSorted => Type >= KeyType.SortedSet;

    private readonly bool HasArrivals => Type <= KeyType.SortedSet;

    /// <summary>Adds a member to the counts, or takes it out.</summary>
    public void Tally(Record* member, int by)
    {
        var bytes = by * Arena.Capacity(member->Size);
        Bytes += bytes;
        if (member->Kind == EntryKind.Value)
        {
            Expiring += member->HasExpiry ? by : 0;
            return;
        }
        TombstoneBytes += bytes;
        Lapsed += member->IsLapsed ? by : 0;
        Missing += member->Kind == EntryKind.Missing ? by : 0;
    }

    /// <summary>Widens the bounds for a member that was written. Call it before a new member is indexed.</summary>
    public void Note(Record* member, VersionStamp version)
    {
        if (version > Newest)
            Newest = version;
        if (member->Kind != EntryKind.Deleted)
            NewestValueClock = Math.Max(NewestValueClock, version.Clock);
        if (Live == 0)
            Bounds = MemberBounds.Empty;
        if (member->Kind == EntryKind.Value)
            Bounds.Include(member);
    }

    public void Index(Record* member, Arena arena)
    {
        if (member->Kind != EntryKind.Value)
        {
            Insert(ref Tombstones, member, MemberOrder.Sequence, arena);
            return;
        }
        if (HasArrivals)
            Insert(ref Arrivals, member, MemberOrder.Sequence, arena);
        if (IsSorted)
            Insert(ref Sorted, member, Order, arena);
    }

    public void Unindex(Record* member, Arena arena)
    {
        if (member->Kind != EntryKind.Value)
        {
            Remove(ref Tombstones, member, MemberOrder.Sequence, arena);
            return;
        }
        if (HasArrivals)
            Remove(ref Arrivals, member, MemberOrder.Sequence, arena);
        if (IsSorted)
            Remove(ref Sorted, member, Order, arena);
    }

    public void ClearIndexes(Arena arena)
    {
        Arrivals.Clear(arena);
        Sorted.Clear(arena);
        Tombstones.Clear(arena);
    }

    /// <summary>False if it is certain, without a walk, that no member with a value has expired.</summary>
    public readonly bool MayHaveExpired(in ExpiryRule rule, long nowMs) =>
        Bounds.OldestClock < rule.FromClock
        || (rule.HasPassed(nowMs) && rule.Governs(new(Bounds.OldestClock, IncarnationId.None)))
        || (Expiring > 0 && Bounds.EarliestOwnMs <= nowMs && !OverridesOwnDeadlines(rule));

    /// <summary>True if it is certain, without a walk, that every member has expired.</summary>
    public readonly bool HasExpiredWhole(in ExpiryRule rule, long nowMs) =>
        rule.Exists
            ? NewestValueClock < rule.FromClock || (rule.HasPassed(nowMs) && Governs(rule, NewestValueClock))
            : Expiring == Live && Bounds.LatestOwnMs <= nowMs;

    /// <summary>
    /// The deadline of the members with a value, if it is certain that all have the same; 0 for never.
    /// </summary>
    public readonly long? SharedDeadline(in ExpiryRule rule)
    {
        if (!rule.Exists)
            return Expiring < Live ? 0 : Bounds.EarliestOwnMs == Bounds.LatestOwnMs ? Bounds.LatestOwnMs : null;
        return Bounds.OldestClock >= rule.FromClock && Governs(rule, NewestValueClock) && OverridesOwnDeadlines(rule)
            ? rule.DeadlineMs
            : null;
    }

    public static void Insert(ref CountedTree tree, Record* member, MemberOrder order, Arena arena)
    {
        var probe = new MemberProbe(order, member);
        var count = tree.Count;
        var rank = count == 0 || probe.IsAfter(tree[count - 1]) ? count
            : !probe.IsAfter(tree[0]) ? 0
            : tree.LowerBound(ref probe);
        tree.InsertAt(rank, (nint)member, arena);
    }

    public static void Remove(ref CountedTree tree, Record* member, MemberOrder order, Arena arena)
    {
        var probe = new MemberProbe(order, member);
        var last = tree.Count - 1;
        var rank = tree[0] == (nint)member ? 0 : tree[last] == (nint)member ? last : tree.LowerBound(ref probe);
        // A corrupt record may be out of order, and anti-entropy must still be able to replace it.
        if (rank > last || tree[rank] != (nint)member)
        {
            for (rank = 0; tree[rank] != (nint)member;)
                rank++;
        }
        tree.RemoveAt(rank, arena);
    }

    private readonly bool OverridesOwnDeadlines(in ExpiryRule rule) =>
        Expiring == 0 || (Bounds.EarliestOwnMs > rule.SinceMs && Governs(rule, Bounds.NewestOwnClock));

    private static bool Governs(in ExpiryRule rule, ulong upToClock) =>
        rule.Governs(new(upToClock, new IncarnationId(ulong.MaxValue)));
}

/// <summary>
/// Bounds on the clocks of members, and on the deadlines that some were written with. They may be loose.
/// </summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct MemberBounds
{
    public ulong OldestClock;
    public long EarliestOwnMs;
    public long LatestOwnMs;

    /// <summary>The newest clock among the members with a deadline of their own.</summary>
    public ulong NewestOwnClock;

    public static MemberBounds Empty => new() { OldestClock = ulong.MaxValue, EarliestOwnMs = long.MaxValue };

    public void Include(Record* member)
    {
        OldestClock = Math.Min(OldestClock, member->Clock);
        if (!member->HasExpiry)
            return;
        EarliestOwnMs = Math.Min(EarliestOwnMs, Record.ExpiresAtMs(member));
        LatestOwnMs = Math.Max(LatestOwnMs, Record.ExpiresAtMs(member));
        NewestOwnClock = Math.Max(NewestOwnClock, member->Clock);
    }
}

/// <summary>What an index sorts members by. Their names break ties.</summary>
internal enum MemberOrder
{
    Name,
    Score,
    Sequence,
}

/// <summary>A position in an index of members.</summary>
internal readonly unsafe ref struct MemberProbe(MemberOrder order, ulong number, ReadOnlySpan<byte> name) : ITreeProbe
{
    private readonly ReadOnlySpan<byte> _name = name;

    public MemberProbe(MemberOrder order, Record* member)
        : this(order, NumberOf(order, member), Record.Key(member))
    {
    }

    /// <summary>The number by which a sorted set's member with this value sorts.</summary>
    public static ulong ScoreOf(ReadOnlySpan<byte> value) =>
        BinaryPrimitives.TryReadUInt64BigEndian(value, out var score) ? score : 0;

    public bool IsAfter(nint item)
    {
        var other = NumberOf(order, (Record*)item);
        return other != number ? other < number : Record.Key((Record*)item).SequenceCompareTo(_name) < 0;
    }

    private static ulong NumberOf(MemberOrder order, Record* member) => order switch
    {
        MemberOrder.Score => ScoreOf(Record.Value(member)),
        MemberOrder.Sequence => Record.Sequence(member),
        _ => 0,
    };
}
