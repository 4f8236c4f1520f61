using KvStore.Core.Memory;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Expiry;

/// <summary>
/// Keeps the values that an undecided entry renews, because it may be committed at any time after they have expired.
/// They stay until its number is decided, even if another entry replaces it.
/// </summary>
internal sealed class UndecidedRenewals(Outbox log, Keyspace keyspace)
{
    // The keys and fields that the entry renews. Members below the clock belong to an earlier collection.
    private readonly List<(byte[] Name, ulong FromClock)> _renewed = [];
    private Mutations? _entry;

    /// <summary>The documents that it patches.</summary>
    public PatchBases Bases { get; } = new(log, keyspace);

    /// <summary>The number of the entry; 0 for none.</summary>
    public long Number => _entry?.First ?? 0;

    /// <summary>Begins to keep the values that an entry renews.</summary>
    public void Keep(Mutations entry)
    {
        if (ReferenceEquals(entry, _entry))
            return;
        if (_entry is { } last && (last.Origin, last.First) != (entry.Origin, entry.First))
            OnApplied(last.Origin, last.First);
        _entry = entry;
        _renewed.Clear();
        for (var records = entry.Records.Span; !records.IsEmpty;)
        {
            var record = EntryRecord.Read(ref records, entry.Origin);
            var name = StorageKey.Parse(record.Key);
            if (name.IsExpiry)
                Watch(name.Owner, ExpiryRule.Read(record.Version, record.ExpiresAtMs, record.Value).FromClock);
            else if (name.IsFieldDeadline)
                Watch(name.As(KeyType.Hash), fromClock: 0);
        }
    }

    /// <summary>As <see cref="Keep"/>, and returns the storage keys of the values that were dropped before.</summary>
    public List<byte[]> KeepAndListDropped(Mutations entry)
    {
        Keep(entry);
        var dropped = new List<byte[]>();
        foreach (var (name, fromClock) in _renewed.DistinctBy(static one => one.Name, BytesComparer.Instance))
            keyspace.ListRenewable(name, fromClock, dropped);
        if (dropped.Count == 0)
            return dropped;

        var written = new HashSet<byte[]>(BytesComparer.Instance);
        foreach (var record in new SingleRecords(entry.Records.Span, entry.Origin))
            written.Add(record.Key.ToArray());
        dropped.RemoveAll(name => (TryGet(name, out var kept) && kept.IsReadable)
            || written.Contains(name) || written.Contains(StorageKey.Parse(name).Owner.ToArray()));
        return dropped;
    }

    /// <summary>Finds a value, whether it is in the keyspace or kept beside it.</summary>
    public bool TryGet(ReadOnlySpan<byte> name, out EntryView entry)
    {
        if (!keyspace.TryGet(name, out entry))
            return Bases.TryGet(name, out entry);
        entry = keyspace.Kept.Unexpired(name, entry);
        return entry.Kind == EntryKind.Value;
    }

    /// <summary>Keeps and logs a peer's copies of dropped values.</summary>
    public void Add(ReadOnlySpan<byte> records)
    {
        var added = new RecordBuffer();
        while (!records.IsEmpty)
        {
            var record = EntryRecord.Read(ref records, IncarnationId.None);
            Bases.Add(record);
            if (record.Kind != RecordKind.Value
                || !keyspace.TryGet(record.Key, out var own) || !own.IsLapsed || own.Version != record.Version)
                continue;
            keyspace.Kept.Offer(record.Key, record.Entry);
            added.Add(record, IncarnationId.None);
        }

        // Recovery puts them into the keyspace, where they expire and are kept again.
        if (added.Count > 0)
            log.Persist(new EntriesItem(added.Count, added.Take()));
    }

    /// <summary>Once the entry's number is applied, puts the renewed values back and drops the others.</summary>
    public void OnApplied(IncarnationId origin, long number)
    {
        Bases.OnDecided(origin, number);
        if (_entry is not { } entry || entry.Origin != origin || number < entry.First)
            return;
        foreach (var name in keyspace.Kept.Names.ToArray())
        {
            // One that can't be read returns as a cold value, so that it is repaired and does not look absent.
            if (keyspace.TryGet(name, out var own) && own.Kind == EntryKind.Missing && TryGet(name, out var value))
                keyspace.Apply(name, value, out _, out _);
        }

        Clear();
    }

    public void Clear()
    {
        _entry = null;
        _renewed.Clear();
        keyspace.Kept.Clear();
    }

    private void Watch(StorageKey name, ulong fromClock)
    {
        _renewed.Add((name.ToArray(), fromClock));
        keyspace.Kept.Watch(_renewed[^1].Name);
    }
}
