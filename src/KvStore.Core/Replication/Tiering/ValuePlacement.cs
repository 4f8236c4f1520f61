using KvStore.Core.Storage;
using KvStore.Core.Storage.Cold;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Tiering;

/// <summary>Finds the long values in the items of a segment or snapshot, and notes their positions.</summary>
internal sealed class ValuePlacement(Keyspace keyspace, ValueFiles files, ResidentValues residents, int leastBytes)
{
    /// <inheritdoc cref="Log.StoredItems"/>
    /// <exception cref="IOException">The file can't be opened.</exception>
    public void Place(string file, long offset, ReadOnlyMemory<byte> items)
    {
        var block = new Block(file, offset, items.Span);
        foreach (var item in LogItemCodec.ReadAll(items))
        {
            if (item is MutationsItem { Message: var message })
                Place(block, message.Records.Span, message.Origin);
            else if (item is EntriesItem entries)
                Place(block, entries.Records.Span, IncarnationId.None);
        }
    }

    /// <summary>The same for one entry, whose value is at an offset.</summary>
    public void PlaceValue(string file, long offset, in EntryRecord record)
    {
        if (ColdEntries.MayBeCold(StorageKey.Parse(record.Key).Collection))
            Place(new Block(file, offset, record.Value), record.Key, record.Entry);
    }

    private void Place(scoped in Block block, ReadOnlySpan<byte> records, IncarnationId origin)
    {
        while (!records.IsEmpty)
        {
            var record = EntryRecord.Read(ref records, origin);
            if (record.Kind == RecordKind.Patch)
                NotePatched(record.Key, record.Version);
            if (record.Value.Length < leastBytes || record.Kind is not (RecordKind.Value or RecordKind.ValueRun)
                || !ColdEntries.MayBeCold(StorageKey.Parse(record.Key).Collection))
                continue;
            if (record.Kind == RecordKind.Value)
                Place(block, record.Key, record.Entry);
            for (var member = record.IsRun ? record.Run.Read() : default; record.IsRun && member.MoveNext();)
                Place(block, member.Key, member.Entry);
        }
    }

    private void Place(scoped in Block block, scoped ReadOnlySpan<byte> name, scoped in EntryView stored)
    {
        if (stored.Length < leastBytes || !keyspace.ColdEntries.TryFind(name, out var place, out var entry)
            || entry.Version != stored.Version)
            return;
        var value = ColdEntries.Describe(place, stored.Stored.Hash, stored.Length);
        var known = entry.Stored.IsCold ? entry.Stored.Cold : residents.Find(name)?.Value ?? value;
        var isKnown = (known.Hash, known.Length) == (value.Hash, value.Length);
        block.Items.Overlaps(stored.Value, out var at);
        value = files.Place(isKnown ? known : value, files.PositionOf(block.File, block.Offset + at));
        if (!entry.Stored.IsCold)
            residents.Set(name, place, entry.Version, value);
        else if (isKnown)
            ColdEntries.Update(place, value);
    }

    private void NotePatched(ReadOnlySpan<byte> name, VersionStamp version)
    {
        if (keyspace.ColdEntries.TryFind(name, out var place, out var entry) && entry.Version == version
            && !entry.Stored.IsCold && entry.Length >= leastBytes)
            residents.Set(name, place, version, ColdEntries.Describe(place, hash: 0, entry.Length));
    }

    private readonly ref struct Block(string file, long offset, ReadOnlySpan<byte> items)
    {
        public string File => file;

        public long Offset => offset;

        public ReadOnlySpan<byte> Items { get; } = items;
    }
}
