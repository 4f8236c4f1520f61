using KvStore.Core.Log.Reading;

namespace KvStore.Core.Replication.Persisting;

/// <summary>
/// Finds the original of a damaged record: it replaces entries by the peers' copies until the record has its checksum.
/// </summary>
internal sealed class RecordCandidates
{
    /// <summary>
    /// A wrong candidate has the checksum with a chance of 1 in 2^32, and so the number of tries must stay small.
    /// </summary>
    private const int MaxTries = 1_024;

    /// <summary>Up to this many copies are tried in every combination.</summary>
    private const int MaxCombined = 6;

    private readonly DamagedRecord _record;
    private readonly List<Entry> _entries = [];

    // Copies that differ only in content. A damaged range may need several, and a damaged peer has false ones.
    private readonly List<Replacement> _contents = [];
    private readonly HashSet<EntryPrint> _seen = [];
    private int _tries;

    private RecordCandidates(DamagedRecord record) => _record = record;

    /// <summary>The highest protocol that the record requires of its readers.</summary>
    public byte RequiredProtocol { get; private set; }

    /// <summary>Null if the record has no entries, or if the damage hides where they begin.</summary>
    public static RecordCandidates? Of(DamagedRecord record)
    {
        var candidates = new RecordCandidates(record);
        try
        {
            foreach (var item in LogItemCodec.ReadAll(record.Payload))
                candidates.List(item);
        }
        catch (FormatException)
        {
            return null;
        }
        return candidates._entries.Count > 0 ? candidates : null;
    }

    /// <summary>The <see cref="EntryPrint"/>s of the first entries, in at most so many bytes.</summary>
    public byte[] Prints(int maxBytes)
    {
        var bytes = new byte[Math.Min(_entries.Count, maxBytes / EntryPrint.Size) * EntryPrint.Size];
        for (var i = 0; i < bytes.Length / EntryPrint.Size; i++)
            _entries[i].Print.Write(bytes.AsSpan(i * EntryPrint.Size));
        return bytes;
    }

    /// <summary>Tries a peer's copies, also with earlier ones. Returns the original payload, or null.</summary>
    public byte[]? Try(ReadOnlySpan<byte> copies)
    {
        var (known, others) = (_contents.Count, new List<Replacement>());
        while (!copies.IsEmpty && _contents.Count + others.Count < MaxTries)
            Place(EntryRecord.Read(ref copies, IncarnationId.None), others);
        var singles = _contents.Skip(known).Concat(others).Select(static one => (IEnumerable<Replacement>)[one]);
        var payload = new byte[_record.Payload.Length];
        foreach (var replacements in Combinations(known).Concat(singles).TakeWhile(_ => _tries++ < MaxTries))
        {
            _record.Payload.CopyTo(payload);
            foreach (var (at, bytes) in replacements)
                bytes.CopyTo(payload.AsMemory(at));
            if (_record.IsOriginal(payload))
                return payload;
        }
        return null;
    }

    private void List(LogItem item)
    {
        if (item is ProtocolItem protocol)
            RequiredProtocol = Math.Max(RequiredProtocol, protocol.Required);
        var (encoded, origin) = EntryPrint.EntriesOf(item);
        for (var records = encoded.Span; _record.Payload.Span.Overlaps(records, out var at);)
        {
            var left = records.Length;
            var print = EntryPrint.Of(EntryRecord.Read(ref records, origin));
            _entries.Add(new(at, left - records.Length, origin, print));
        }
    }

    private void Place(in EntryRecord copy, List<Replacement> others)
    {
        var print = EntryPrint.Of(copy);
        if (!_seen.Add(print))
            return;
        foreach (var entry in _entries.Where(entry => entry.Print.Resembles(print)).Take(MaxTries))
        {
            if (Encode(copy, entry) is { } replacement)
                (entry.Print.WithoutContent == print.WithoutContent ? _contents : others).Add(replacement);
        }
    }

    // A snapshot and a log encode the same entry differently. Null if it does not fit.
    private Replacement? Encode(in EntryRecord copy, Entry entry)
    {
        var stored = _record.Payload.Span[entry.At..];
        var replaced = EntryRecord.Read(ref stored, entry.Origin).Replaced;
        var bytes = new byte[EntryRecord.MaxSize(copy.Key.Length, copy.Value.Length)];
        var record = new EntryRecord(copy.Kind, copy.Version, replaced, copy.ExpiresAtMs, copy.Key, copy.Value);
        var length = record.Write(bytes, entry.Origin);
        return length == entry.Length ? new(entry.At, bytes.AsMemory(0, length)) : null;
    }

    // Those of two or more copies, of which one is new.
    private IEnumerable<IEnumerable<Replacement>> Combinations(int known)
    {
        if (_contents.Count == known)
            return [];
        if (_contents.Count > MaxCombined)
            return [_contents, _contents.Skip(known)];
        return Enumerable.Range(1 << known, (1 << _contents.Count) - (1 << known))
            .Where(static set => !int.IsPow2(set))
            .Select(set => _contents.Where((_, index) => (set & (1 << index)) != 0));
    }

    private readonly record struct Entry(int At, int Length, IncarnationId Origin, EntryPrint Print);

    private readonly record struct Replacement(int At, ReadOnlyMemory<byte> Bytes);
}
