using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics.X86;
using KvStore.Core.Memory;

namespace KvStore.Core.Slots;

/// <summary>Computes the hash under which a record is in a <see cref="BucketTable"/>.</summary>
internal interface IRecordHasher
{
    ulong HashOf(nint record);
}

/// <summary>
/// The buckets of a chained hash table. A bucket and the first 8 bytes of a record hold a link: an address in the low
/// 48 bits and 16 bits of the hash above, so that most records that do not match are passed without a comparison.
/// The table doubles and halves a few buckets at a time (linear hashing), so no write waits for a whole rehash.
/// </summary>
internal unsafe struct BucketTable
{
    public const int InitialBuckets = 16;

    /// <summary>A record's stripe is its hash modulo this number. A set of stripes is a mask of as many bits.</summary>
    public const int Stripes = 64;

    private const ulong AddressMask = (1UL << 48) - 1;

    // A few microseconds for one insertion.
    private const int SplitsPerInsertion = 64;

    // The table halves when it has this many buckets for each record.
    private const int SparseBucketsPerRecord = 8;

    // Their records fit in the first-level cache.
    private const int ChainsAtOnce = 128;

    // Together these steps of a walk take about as long as a cache miss.
    private const int StepsAhead = 6;

    // Smaller tables stay in the cache.
    private const int PrefetchedBuckets = 512;

    private const int CacheLineBytes = 64;

    private readonly Arena _arena;
    private readonly ulong[] _initial = GC.AllocateArray<ulong>(InitialBuckets, pinned: true);

    // Larger arrays are native. On the collected heap, all outgrown ones would stay until a full collection.
    private ulong* _buckets;
    private int _length;

    // The buckets from here on are not in use: their records are in the lower half of the array.
    private uint _used;

    public BucketTable(Arena arena)
    {
        _arena = arena;
        Clear();
    }

    /// <summary>How many records are linked.</summary>
    public int Count { get; private set; }

    /// <summary>The bucket of a hash or a cursor. The reference is valid until the table grows or shrinks.</summary>
    public readonly ref ulong this[ulong hash]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get
        {
            var index = (uint)hash & (uint)(_length - 1);
            return ref _buckets[index < _used ? index : index - ((uint)_length >> 1)];
        }
    }

    public static nint AddressOf(ulong link) => (nint)(link & AddressMask);

    public static bool MayLeadTo(ulong link, ulong hash) => ((link ^ hash) & ~AddressMask) == 0;

    /// <summary>The link that the record of a link has to the next one.</summary>
    public static ref ulong Next(ulong link) => ref *(ulong*)AddressOf(link);

    /// <summary>Has a link lead to a copy of its record.</summary>
    public static void Redirect(ref ulong link, nint copy) => link = (ulong)copy | (link & ~AddressMask);

    /// <summary>The bits of a cursor that select its bucket, for <see cref="BucketCursor.Next"/>.</summary>
    public readonly ulong MaskAt(ulong cursor)
    {
        var mask = (ulong)_length - 1;
        var upper = (cursor & mask) | ((ulong)_length >> 1);
        return Count == 0 ? 0 : upper < _used ? mask : mask >> 1;
    }

    /// <summary>
    /// Prefetches for a walk that is at this cursor: a bucket, the first record of a nearer one, and the second record
    /// of a still nearer one. Each reads only what an earlier call has fetched.
    /// </summary>
    public readonly void FetchAhead(ulong cursor)
    {
        if (!Sse.IsSupported || _length < PrefetchedBuckets)
            return;
        Sse.Prefetch0(Unsafe.AsPointer(ref Ahead(cursor, 3 * StepsAhead)));
        Prefetch(Ahead(cursor, 2 * StepsAhead));
        if (Ahead(cursor, StepsAhead) is not 0 and var first)
            Prefetch(Next(first));
    }

    /// <summary>The link that leads to a record, which must be in the table.</summary>
    public readonly ref ulong LinkTo(nint record, ulong hash)
    {
        ref var link = ref this[hash];
        while (AddressOf(link) != record)
        {
            if (link == 0)
                throw new CorruptStateException("Memory corruption detected: a record is not in its bucket.");
            link = ref Next(link);
        }
        return ref link;
    }

    public void Add(nint record, ulong hash, IRecordHasher hasher)
    {
        if (Count >= (_used < _length ? _length / 2 : _length))
            Grow(hasher);
        ref var bucket = ref this[hash];
        *(ulong*)record = bucket;
        bucket = (ulong)record | (hash & ~AddressMask);
        Count++;
    }

    /// <summary>Unlinks the record that a link leads to. The link then leads to the next one.</summary>
    public void Remove(ref ulong link)
    {
        link = Next(link);
        Count--;
    }

    /// <summary>Merges up to so many buckets if the table is sparse, and returns how many it merged.</summary>
    public int Shrink(int budget)
    {
        var merged = 0;
        for (; merged < budget && _used > InitialBuckets && Count < _length / SparseBucketsPerRecord; merged++)
        {
            var half = _length / 2;
            if (_used > half && _buckets[--_used] != 0)
            {
                ref var end = ref _buckets[_used - half];
                while (end != 0)
                    end = ref Next(end);
                (end, _buckets[_used]) = (_buckets[_used], 0);
            }
            if (_used == half)
                Resize(half);
        }
        return merged;
    }

    /// <summary>
    /// Visits all records at once, several times as fast as a cursor: it follows many chains in turns, so that their
    /// cache misses overlap. The table must not change meanwhile.
    /// </summary>
    /// <param name="visit">Gets the address of each record.</param>
    /// <param name="wanted">
    /// A bit for each hash modulo their number, which is a power of two. Other records may be left out. Empty for all.
    /// </param>
    public readonly void ForEach(Action<nint> visit, ReadOnlySpan<ulong> wanted = default)
    {
        // In a smaller table, a bucket may have the records of several bits.
        if (wanted.IsEmpty || _length / 2 < wanted.Length * Stripes)
            wanted = [ulong.MaxValue];
        Span<ulong> links = stackalloc ulong[ChainsAtOnce];
        var (bucket, count) = (0, 0);
        do
        {
            for (; count < links.Length && bucket < _length; bucket++)
            {
                if (((wanted[(bucket / Stripes) & (wanted.Length - 1)] >> (bucket % Stripes)) & 1) != 0)
                    count += Enqueue(links, count, _buckets[bucket]);
            }
            var chains = links[..count];
            count = 0;
            foreach (var link in chains)
            {
                visit(AddressOf(link));
                count += Enqueue(links, count, Next(link));
            }
        }
        while (count > 0 || bucket < _length);
    }

    /// <summary>Forgets all records.</summary>
    public void Clear()
    {
        Resize(InitialBuckets);
        Array.Clear(_initial);
        (_used, Count) = (InitialBuckets, 0);
    }

    // Returns how many links it added, without a branch: whether a chain ends cannot be predicted.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int Enqueue(Span<ulong> links, int count, ulong link)
    {
        if (Sse.IsSupported)
            Sse.Prefetch0((void*)AddressOf(link));
        links[count] = link;
        return link != 0 ? 1 : 0;
    }

    // The header, the key and a short value.
    private static void Prefetch(ulong link)
    {
        if (link == 0)
            return;
        Sse.Prefetch0((byte*)AddressOf(link));
        Sse.Prefetch0((byte*)AddressOf(link) + CacheLineBytes);
        Sse.Prefetch0((byte*)AddressOf(link) + (2 * CacheLineBytes) - 1);
    }

    private readonly ref ulong Ahead(ulong cursor, int steps) =>
        ref this[BucketCursor.Skip(cursor, steps, _length)];

    private void Grow(IRecordHasher hasher)
    {
        if (_used == _length)
            Resize(2 * _length);
        var half = (uint)_length >> 1;
        // Otherwise each record would wait for memory in turn.
        for (var i = _used - half; Sse.IsSupported && i < Math.Min(_used - half + SplitsPerInsertion, half); i++)
            Sse.Prefetch0((void*)AddressOf(_buckets[i]));
        for (var left = SplitsPerInsertion; left > 0 && _used < _length; left--, _used++)
        {
            var link = _buckets[_used - half];
            _buckets[_used - half] = 0;
            while (link != 0)
            {
                var next = Next(link);
                ref var bucket = ref _buckets[(hasher.HashOf(AddressOf(link)) & half) == 0 ? _used - half : _used];
                Next(link) = bucket;
                (bucket, link) = (link, next);
            }
        }
    }

    private void Resize(int length)
    {
        _arena.TableBytes += (long)(length - _length) * sizeof(ulong);
        var resized = length == InitialBuckets
            ? (ulong*)Unsafe.AsPointer(ref _initial[0])
            : _arena.AllocateBuckets(length);
        new Span<ulong>(_buckets, Math.Min(length, _length)).CopyTo(new Span<ulong>(resized, length));
        _arena.FreeBuckets(_buckets, _length);
        _buckets = resized;
        _length = length;
    }
}
