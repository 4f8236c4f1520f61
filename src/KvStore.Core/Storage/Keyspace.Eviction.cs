using System.Runtime.CompilerServices;
using KvStore.Core.Memory;
using KvStore.Core.Slots;
using KvStore.Core.Storage.Cold;
using KvStore.Core.Storage.Sets;

namespace KvStore.Core.Storage;

/// <summary>What a key costs, and since when clients have not used it.</summary>
/// <param name="IdleMs">
/// Milliseconds since a client last read or wrote it, or the member of a collection that was used last.
/// </param>
/// <param name="Bytes">What its records take, after rounding up.</param>
/// <param name="Frequency">The logarithmic count of its uses, under an LFU policy.</param>
public readonly record struct KeyUsage(long IdleMs, long Bytes, int Frequency);

/// <summary>Which key of a sample is evicted.</summary>
public enum EvictionOrder
{
    /// <summary>The one that was not used for longest.</summary>
    LeastRecent,

    /// <summary>The one that is used least often.</summary>
    LeastFrequent,

    /// <summary>The one that expires first.</summary>
    EarliestDeadline,

    /// <summary>Any.</summary>
    Random,
}

/// <content>How much memory there is in use, and which key to give up when it is too much.</content>
public sealed unsafe partial class Keyspace
{
    /// <summary>
    /// Keys that are drawn to find one that was not used for long: as many as Redis draws. Exact order of use would
    /// cost two links for each key and a write to three keys for each read.
    /// </summary>
    private const int Samples = 5;

    /// <summary>Draws, those that found no key included.</summary>
    private const int MaxDraws = 4 * Samples;

    /// <summary>
    /// Buckets that one draw may look at: it must not become a walk where next to nothing can be chosen.
    /// </summary>
    private const int MaxProbes = 256;

    /// <summary>The same where only keys with an expiry count, which may be few among many.</summary>
    private const int MaxVolatileProbes = 4_096;

    internal static readonly long DigestBytes = (Partitions + 1) * SlotsPerPartition * (long)sizeof(UInt128);

    private long _nowMs;
    private ulong _random;

    /// <summary>
    /// Bytes in records, after rounding up, and in what finds and digests them. Deleted collections that wait to be
    /// freed are left out, so that they cause no eviction.
    /// </summary>
    public long MemoryBytes => _arena.UsedBytes - _arena.PendingBytes + _arena.TableBytes + DigestBytes;

    /// <summary>The same with the holes between the records, and all else that is not freed yet.</summary>
    internal long ResidentBytes => _arena.ReservedBytes + _arena.TableBytes + DigestBytes;

    /// <summary>Those of them that are in tombstones.</summary>
    public long TombstoneBytes => Sum(static p => p.Counts.TombstoneBytes);

    /// <summary>Bytes in use outside the garbage-collected heap: records and buckets.</summary>
    public long NativeBytes => _arena.UsedBytes + _arena.BucketBytes;

    /// <summary>The bytes of the values that are only on disk.</summary>
    public long ColdBytes => Cold.HasColdValues ? Sum(static p => p.Counts.ColdBytes) : 0;

    /// <summary>Bytes in records and cold values, and the number of members: of all, and of tombstones.</summary>
    internal ((long Bytes, long Members) All, (long Bytes, long Members) Dead) Stored
    {
        get
        {
            var (bytes, members, deadBytes, deadMembers) = (_arena.UsedBytes - _arena.PendingBytes, 0L, 0L, 0L);
            foreach (var partition in _partitions)
            {
                var counts = partition.Counts;
                bytes += counts.ColdBytes;
                members += counts.Entries - counts.Own - counts.Rules;
                deadBytes += counts.TombstoneBytes;
                deadMembers += counts.PagedTombstones;
            }
            return ((bytes, members), (deadBytes, deadMembers));
        }
    }

    internal ColdReader Cold => _codec.Cold;

    internal ColdEntries ColdEntries => field ??= new(this);

    internal KeyUses Uses { get; }

    /// <summary>Called with a key that is read, at most once in each unit of access time.</summary>
    internal Action<ReadOnlySpan<byte>>? FirstUse { get; set; }

    /// <summary>Notes that a key was read on another replica.</summary>
    internal void Touch(ReadOnlySpan<byte> key)
    {
        if (Find(key, out _) is var place && place.Key != null)
            Uses.Touch(place.Key, place.Hash);
    }

    /// <summary>Gives a restored key the use that it had on another server.</summary>
    internal void SetUse(ReadOnlySpan<byte> key, PastUse use)
    {
        if (Find(key, out _) is var place && place.Key != null)
            Uses.Set(place.Key, use);
    }

    /// <summary>
    /// Begins a turn, and sets the time for accesses and for renewals that arrive late, in Unix milliseconds. What was
    /// read before is no longer valid.
    /// </summary>
    public void Advance(long nowMs)
    {
        _nowMs = nowMs;
        Uses.Advance(nowMs);
        _codec.Reset();
        Cold.BeginTurn();
    }

    /// <summary>
    /// As <see cref="TryGet"/>, and notes that the key was used. Members are newer than what their key itself has,
    /// which is not shown then. The entry has its effective deadline.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="entry">What it has.</param>
    /// <param name="hasMembers">Whether it has members instead; expired ones count until they are found.</param>
    public bool TryRead(ReadOnlySpan<byte> key, out EntryView entry, out bool hasMembers)
    {
        var partition = Locate(key, out var place);
        hasMembers = false;
        entry = default;
        if (place.Key == null || (place.Type != KeyType.None && !place.Exists))
            return false;
        if (Uses.Touch(place.Key, place.Hash))
            FirstUse?.Invoke(key);
        if (place.Key->Form == RecordForm.Plain)
        {
            entry = Record.View(place.Key, _codec);
            return true;
        }
        return TryRead(partition, ref place, out entry, out hasMembers);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private bool TryRead(Partition partition, scoped ref EntryPlace place, out EntryView entry, out bool hasMembers)
    {
        var members = partition.MembersOf(place.Key);
        hasMembers = place.Type == KeyType.None && members.WithValues.Exists;
        entry = default;
        // The member of a key's only set, without an expiry entry, is as it was written.
        if (place.IsMember && members.Expiry == null
            && (place.Page == null || members.First is { Next.Exists: false, IsRetired: false }))
            entry = place.Read(_codec);
        else if (hasMembers || !place.Exists || members.Hides(place, _nowMs))
            return false;
        else
            entry = partition.Expirer.Effective(place);
        return true;
    }

    /// <summary>
    /// What a key costs, and since when it was not used: this does not use it. False when clients do not see it.
    /// </summary>
    /// <param name="key">The key, or that of a collection.</param>
    /// <param name="nowMs">Unix milliseconds.</param>
    /// <param name="usage">What was found.</param>
    public bool TryMeasure(ReadOnlySpan<byte> key, long nowMs, out KeyUsage usage)
    {
        var record = Find(key, out var partition).Key;
        usage = default;
        if (record == null || !partition.TryMeasure(record, nowMs, out var bytes))
            return false;
        usage = new KeyUsage(Uses.IdleMs(record), bytes, Uses.Frequency(record));
        return true;
    }

    /// <summary>
    /// Draws some live keys at random and chooses the first of them in an order. The same calls on a keyspace
    /// of the same seed choose the same keys.
    /// </summary>
    /// <param name="nowMs">When they are live, in Unix milliseconds.</param>
    /// <param name="mustFree">
    /// Only keys whose deletion frees memory at once: a tombstone may be as large as a small value.
    /// </param>
    /// <param name="key">The key; the span is good until the next change.</param>
    /// <param name="only">The keys to choose from; null for all.</param>
    /// <param name="order">Which one.</param>
    /// <param name="isVolatile">Only keys with an expiry.</param>
    /// <param name="heardClock">Collections that changed after this clock and their last renewal are spared.</param>
    /// <returns>False when none was found.</returns>
    public bool SampleForEviction(
        long nowMs, bool mustFree, out ReadOnlySpan<byte> key, KeyRegion? only = null,
        EvictionOrder order = EvictionOrder.LeastRecent, bool isVolatile = false, ulong heardClock = ulong.MaxValue)
    {
        var region = only ?? Pins.Everything;
        // Running totals, by which each key has the same chance.
        Span<long> totals = stackalloc long[Partitions];
        for (var (range, sum) = (0, 0L); range < Partitions; range++)
            totals[range] = sum += CountEvictable(range, region, isVolatile);

        Record* chosen = null;
        var (least, left) = (long.MaxValue, order == EvictionOrder.Random ? 1 : Samples);
        for (var draws = 0; draws < MaxDraws && left > 0 && totals[^1] > 0; draws++)
        {
            var range = totals.IndexOfAnyExceptInRange(0, (long)(NextRandom() % (ulong)totals[^1]));
            var (partition, probes) = (_partitions[range], isVolatile ? MaxVolatileProbes : MaxProbes);
            var record = partition.Sample(NextRandom(), probes, nowMs, mustFree, isVolatile, heardClock);
            if (record == null || !partition.Counts.IsIn(record, region.PinsIn(range)))
                continue;
            left--;
            // Without an LFU policy every frequency is 0.
            var worth = order == EvictionOrder.EarliestDeadline
                ? partition.DeadlineOf(record, nowMs)
                : ((long)Uses.Frequency(record) << 48) - Uses.IdleMs(record);
            if (worth >= least && chosen != null)
                continue;
            chosen = record;
            least = worth;
        }

        key = chosen == null ? default : Record.Key(chosen);
        return chosen != null;
    }

    /// <summary>
    /// A number by chance: Vigna's weyl sequence through the mixer, as wyrand. The same calls on a keyspace of the same
    /// seed give the same.
    /// </summary>
    public ulong NextRandom()
    {
        _random += 0x9e3779b97f4a7c15;
        return ByteHash.Mix(_random, _random ^ 0xe7037ed1a0b428db);
    }

    /// <summary>False if no later <see cref="SampleForEviction"/> can find one of the present keys.</summary>
    internal bool MayHaveEvictable(KeyRegion? only, bool isVolatile) =>
        Enumerable.Range(0, Partitions).Any(range => CountEvictable(range, only ?? Pins.Everything, isVolatile) > 0);

    /// <summary>About how many bytes each member of a collection saves in memory by its packed value.</summary>
    internal int PackingBytesOf(ReadOnlySpan<byte> key)
    {
        var place = Find(key, out var partition);
        if (partition.MembersOf(place.Key).WithValues is not { Exists: true } set)
            return 0;
        var (bytes, left) = (0, MaxDraws);
        for (var walk = new PlaceWalk(place, set); left-- > 0 && walk.MoveNext();)
            bytes = Math.Max(bytes, walk.Place.Read(_codec).Stored.Raw.Length - walk.Place.Header.ValueLength);
        return bytes;
    }

    private long CountEvictable(int range, KeyRegion region, bool isVolatile)
    {
        var counts = _partitions[range].Counts;
        return Math.Min(counts.KeysOf(region.PinsIn(range)), isVolatile ? counts.ExpiringKeys : int.MaxValue);
    }
}
