namespace KvStore.Sketches.Cuckoo;

/// <summary>The result of adding an item.</summary>
internal enum Insertion
{
    Added,
    Present,
    Full,
}

/// <summary>
/// A cuckoo filter (Fan and others, 2014) that grows by layers. It tries places in the same order as Redis, so the same
/// commands give the same bytes.
/// </summary>
internal static class CuckooFilter
{
    private const byte Free = 0;

    public static bool Contains(this ref CuckooBlocks filter, Fingerprint print)
    {
        for (var layer = 0; layer < filter.Header.Layers; layer++)
        {
            if (filter.Bucket(layer, print.Hash).Contains(print.Value)
                || filter.Bucket(layer, print.OtherHash).Contains(print.Value))
                return true;
        }
        return false;
    }

    /// <summary>Counts the copies of a fingerprint. Like Redis, it counts twice where both buckets are one.</summary>
    public static long Count(this ref CuckooBlocks filter, Fingerprint print)
    {
        var count = 0L;
        for (var layer = 0; layer < filter.Header.Layers; layer++)
        {
            count += filter.Bucket(layer, print.Hash).Count(print.Value);
            count += filter.Bucket(layer, print.OtherHash).Count(print.Value);
        }
        return count;
    }

    /// <summary>Adds a copy of a fingerprint. If there is no room, the filter stays as it was.</summary>
    public static Insertion Add(this ref CuckooBlocks filter, Fingerprint print)
    {
        // A new layer has room, unless the other side of a partition has left blocks in it.
        while (!ReplaceInNewest(ref filter, print, Free, print.Value) && !Displace(ref filter, print))
        {
            if (filter.Header.Grow() is not { } grown)
                return Insertion.Full;
            filter.Header = grown;
        }
        filter.Header = filter.Header with { Count = filter.Header.Count + 1 };
        return Insertion.Added;
    }

    /// <summary>Deletes a copy of a fingerprint, and compacts once a tenth of the items is gone.</summary>
    public static bool Delete(this ref CuckooBlocks filter, Fingerprint print)
    {
        if (!ReplaceInNewest(ref filter, print, print.Value, Free))
            return false;
        var header = filter.Header;
        // After a partition the blocks may have more items than the header counts.
        var count = Math.Max(header.Count, 1) - 1;
        filter.Header = header = header with { Count = count, Deletions = header.Deletions + 1 };
        if (header.Layers > 1 && header.Deletions > header.Count * 0.1)
            filter.Compact(allLayers: false);
        return true;
    }

    /// <summary>
    /// Moves fingerprints to older layers, and drops the last layers if that empties them. It stops at the limits of a
    /// command, since a deletion must not fail for them.
    /// </summary>
    /// <param name="filter">An existing filter.</param>
    /// <param name="allLayers">Whether to continue after a layer that cannot be dropped.</param>
    public static void Compact(this ref CuckooBlocks filter, bool allLayers)
    {
        for (var layer = filter.Header.Layers - 1; layer > 0 && !filter.IsNearLimits; layer--)
        {
            if (Drain(ref filter, layer) && layer == filter.Header.Layers - 1)
                filter.Header = filter.Header with { Layers = layer };
            else if (!allLayers)
                break;
        }
        filter.Header = filter.Header with { Deletions = 0 };
    }

    // True if the layer is empty afterwards.
    private static bool Drain(ref CuckooBlocks filter, int layer)
    {
        var (header, isEmpty) = (filter.Header, true);
        foreach (var block in filter.UsedBlocks(layer))
        {
            var values = filter.Block(layer, block);
            for (var at = 0; at < values.Length; at++)
            {
                if (values[at] == Free)
                    continue;
                if (filter.IsNearLimits)
                    return false;
                // An older layer is no larger, so the number of the bucket has all the bits that it needs.
                var (bucket, place) = Math.DivRem(((long)block * header.BlockBytes) + at, header.BucketSize);
                var (print, older) = (new Fingerprint(values[at], (ulong)bucket), 0);
                while (older < layer && !Replace(ref filter, older, print, Free, print.Value))
                    older++;
                if (older < layer)
                    filter.EditBucket(layer, print.Hash)[(int)place] = Free;
                else
                    isEmpty = false;
            }
        }
        return isEmpty;
    }

    // Takes a place in the last layer, moves its fingerprint to its other bucket, and so on until one finds room.
    private static bool Displace(ref CuckooBlocks filter, Fingerprint print)
    {
        var (header, layer) = (filter.Header, filter.Header.Layers - 1);
        for (var step = 0; step < header.MaxIterations; step++)
        {
            print = Swap(ref filter, layer, print, step % header.BucketSize);
            print = print with { Hash = print.OtherHash };
            if (ReplaceIn(ref filter, layer, print.Hash, Free, print.Value))
                return true;
        }
        for (var step = header.MaxIterations - 1; step >= 0; step--)
            print = Swap(ref filter, layer, print with { Hash = print.OtherHash }, step % header.BucketSize);
        return false;
    }

    private static Fingerprint Swap(ref CuckooBlocks filter, int layer, Fingerprint print, int place)
    {
        var bucket = filter.EditBucket(layer, print.Hash);
        var evicted = print with { Value = bucket[place] };
        bucket[place] = print.Value;
        return evicted;
    }

    private static bool ReplaceInNewest(ref CuckooBlocks filter, Fingerprint print, byte old, byte value)
    {
        for (var layer = filter.Header.Layers - 1; layer >= 0; layer--)
        {
            if (Replace(ref filter, layer, print, old, value))
                return true;
        }
        return false;
    }

    private static bool Replace(ref CuckooBlocks filter, int layer, Fingerprint print, byte old, byte value) =>
        ReplaceIn(ref filter, layer, print.Hash, old, value)
        || ReplaceIn(ref filter, layer, print.OtherHash, old, value);

    private static bool ReplaceIn(ref CuckooBlocks filter, int layer, ulong hash, byte old, byte value)
    {
        var place = filter.Bucket(layer, hash).IndexOf(old);
        if (place >= 0)
            filter.EditBucket(layer, hash)[place] = value;
        return place >= 0;
    }
}
