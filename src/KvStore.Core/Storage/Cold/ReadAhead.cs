namespace KvStore.Core.Storage.Cold;

/// <summary>Begins to read the cold values that a walk is about to visit, so that it will not block on them.</summary>
internal struct ReadAhead : IEntryVisitor
{
    /// <summary>Bounds a look ahead over short entries or empty buckets to a fraction of a millisecond.</summary>
    private const int MaxSteps = 1_024;

    /// <summary>The bytes of the entries that it has seen, cold or not.</summary>
    public long Bytes { get; private set; }

    /// <summary>The last read that is not done; null if there is none.</summary>
    public Wait? Wait { get; private set; }

    /// <summary>Looks ahead from a cursor of a walk through all partitions, and returns where it ended.</summary>
    public ulong Walk(Keyspace keyspace, ulong cursor, int maxBytes)
    {
        var (steps, untilBytes) = (0, Bytes + maxBytes);
        do
            cursor = keyspace.ScanSlots(cursor, Keyspace.Partitions - 1, Slots.SlotSet.All, budget: 1, ref this);
        while (cursor != 0 && Bytes < untilBytes && ++steps < MaxSteps);
        return cursor;
    }

    public void Visit(ReadOnlySpan<byte> key, in EntryView entry)
    {
        Bytes += key.Length + entry.Length;
        Wait = entry.Stored.Reader?.Fetch(entry.Stored.Cold) ?? Wait;
    }
}
