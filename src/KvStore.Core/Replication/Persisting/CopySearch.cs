using KvStore.Core.Log;
using KvStore.Core.Log.Reading;

namespace KvStore.Core.Replication.Persisting;

/// <summary>
/// Reads a data folder for the entries that resemble those of a peer's damaged record. Damaged records are read too,
/// because the peer verifies every copy.
/// </summary>
internal sealed class CopySearch : LogItemSink, IDisposable
{
    /// <summary>Copies with another key or version are mostly unrelated entries that have an equal value.</summary>
    private const int MaxDistantCopies = 64;

    private readonly HashSet<EntryPrint> _known = [];
    private readonly HashSet<ulong> _hashes = [];
    private readonly SalvageReader _reader;
    private readonly int _maxBytes;
    private RecordBuffer _copies = new();
    private int _distantCopies;

    /// <summary>Begins a search; nothing is read before the first step.</summary>
    /// <param name="disk">The data folder.</param>
    /// <param name="folder">Its identity.</param>
    /// <param name="prints">The <see cref="EntryPrint"/>s of the damaged record.</param>
    /// <param name="maxBytes">The limit of all copies together.</param>
    public CopySearch(IDisk disk, ReplicaId folder, ReadOnlySpan<byte> prints, int maxBytes)
    {
        _reader = new(disk.Files, disk.Open, folder) { OnDamaged = ReadDamaged };
        _maxBytes = maxBytes;
        for (; prints.Length >= EntryPrint.Size; prints = prints[EntryPrint.Size..])
        {
            var print = EntryPrint.Read(prints);
            _known.Add(print);
            _hashes.UnionWith([print.WithoutContent, print.WithoutVersion, print.WithoutKey]);
        }
    }

    /// <summary>Entries from this clock on are left out.</summary>
    public required ulong ClockLimit { get; init; }

    /// <inheritdoc cref="SalvageReader.Step"/>
    public bool Step(int byteBudget) => _reader.Step(byteBudget, this);

    /// <summary>Returns the copies found so far.</summary>
    public EntriesItem TakeCopies() => new(_copies.Count, _copies.Take());

    public override void Apply(LogItem item)
    {
        var (encoded, origin) = EntryPrint.EntriesOf(item);
        for (var records = encoded.Span; !records.IsEmpty;)
        {
            var record = EntryRecord.Read(ref records, origin);
            Consider(record);
            // The peer's snapshot has each member as an entry of its own.
            for (var member = record.IsRun ? record.Run.Read() : default; record.IsRun && member.MoveNext();)
                Consider(SingleRecords.Of(member, record));
        }
    }

    public void Dispose() => _reader.Dispose();

    private void ReadDamaged(DamagedRecord record)
    {
        try
        {
            foreach (var item in LogItemCodec.ReadAll(record.Payload))
                Apply(item);
        }
        catch (FormatException)
        {
            // The damage hides where the later entries begin.
        }
    }

    private void Consider(in EntryRecord record)
    {
        var print = EntryPrint.Of(record);
        var isSameWrite = _hashes.Contains(print.WithoutContent);
        var isDistant = !isSameWrite && (_hashes.Contains(print.WithoutVersion) || _hashes.Contains(print.WithoutKey));
        var isWanted = isSameWrite || (isDistant && _distantCopies < MaxDistantCopies);
        // Distant copies leave half of the room to the others.
        var room = (isSameWrite ? _maxBytes : _maxBytes / 2) - _copies.Length;
        if (!isWanted || EntryRecord.MaxSize(record.Key.Length, record.Value.Length) > room)
            return;
        // A damaged record may have a clock for which the peer would reject the whole reply.
        if (record.WrittenClock >= ClockLimit || !_known.Add(print))
            return;
        _distantCopies += isDistant ? 1 : 0;
        _copies.Add(record, IncarnationId.None);
    }
}
