using KvStore.Core.Slots;

namespace KvStore.Core.Storage.Sweeps;

/// <summary>Shows the keys of one database in a partition that clients see.</summary>
/// <param name="partition">The partition.</param>
/// <param name="database">Its number, or <see cref="Keyspace.AllDatabases"/>.</param>
/// <param name="pins">Only the keys in this set of pins.</param>
/// <param name="nowMs">At <see cref="Keyspace.Everything"/>, expired keys that are not collected count too.</param>
internal readonly unsafe struct KeyWalk(Partition partition, int database, ulong pins, long nowMs)
{
    /// <summary>Visits the bucket at a <see cref="BucketCursor"/>, and returns the next; 0 after the last.</summary>
    public ulong Step<TVisitor>(ulong cursor, ref TVisitor visitor, out int shown)
        where TVisitor : IKeyVisitor, allows ref struct
    {
        shown = 0;
        ref var buckets = ref partition.Keys.Buckets;
        buckets.FetchAhead(cursor);
        for (var link = buckets[cursor]; link != 0; link = BucketTable.Next(link))
            shown += Visit(KeyTable.RecordAt(link), ref visitor) ? 1 : 0;
        return BucketCursor.Next(cursor, buckets.MaskAt(cursor));
    }

    /// <summary>Visits all buckets at once.</summary>
    public void VisitAll<TVisitor>(ref TVisitor visitor)
        where TVisitor : IKeyVisitor, allows ref struct
    {
        var (records, only) = (new List<nint>(), database);
        partition.Keys.Buckets.ForEach(record =>
        {
            if (StorageKey.DatabaseOf(Record.Key((Record*)record)) == only)
                records.Add(record);
        });
        foreach (Record* record in records)
            Visit(record, ref visitor);
    }

    private bool Visit<TVisitor>(Record* record, ref TVisitor visitor)
        where TVisitor : IKeyVisitor, allows ref struct
    {
        var name = Record.Key(record);
        var isAny = database == Keyspace.AllDatabases;
        if ((!isAny && StorageKey.DatabaseOf(name) != database) || !partition.Counts.IsIn(record, pins))
            return false;
        var key = partition.MembersOf(record);
        var collection = key.TypeAt(nowMs);
        if (collection == KeyType.None && !key.HasLiveString(nowMs)
            && !(nowMs == Keyspace.Everything && (key.HasLapsed || key.HasRemnant)))
            return false;
        var type = collection == KeyType.None ? KeyType.String : collection;
        visitor.Visit(isAny ? name : StorageKey.ClientKey(name), type);
        return true;
    }
}
