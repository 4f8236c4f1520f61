using System.Text;
using KvStore.Migration.Import.Records;

namespace KvStore.Migration.Import.Writing;

/// <summary>
/// Collects a stream. Only RESTORE can set a consumer's idle time, or make a deleted entry pending. So the entries of a
/// large stream wait in a temporary file until its groups are known: those are restored first, and the entries added
/// afterwards. Pending entries that exceed that payload follow with XCLAIM, which drops those of deleted entries.
/// </summary>
internal sealed class StreamBuffer(ImportTarget target) : IDisposable
{
    // The most that the encoding adds to an entry or group, to a field, and to a pending entry.
    private const int PartOverhead = 80;
    private const int FieldOverhead = 10;
    private const int PendingBytes = 49;

    private readonly List<(EntryId Id, byte[][] Fields)> _entries = [];
    private readonly List<StreamGroup> _groups = [];
    private BinaryWriter? _spool;
    private long _entryBytes;
    private long _groupBytes;
    private long _length;
    private EntryId _lastId;
    private EntryId? _lastSpooledId;

    /// <summary>As the source gave them; by default they follow from the entries.</summary>
    public StreamCounters Counters
    {
        private get => field ?? new(_lastId, _length, default);
        set;
    }

    /// <summary>Whether its payloads omit the consumers' active times, which Redis 7.0 cannot read.</summary>
    public bool IsForRedis70 { get; init; }

    /// <summary>Whether it has to be written with <see cref="WriteTo"/>, not as one payload.</summary>
    public bool IsLarge => _spool is not null;

    /// <summary>Entries left out of a large stream: XADD refuses an ID that a partition repeated.</summary>
    public long RepeatedIds { get; private set; }

    /// <summary>Whether the groups and consumers alone exceed a payload.</summary>
    public bool IsTooLarge => _groupBytes + target.ChunkBytes + PartOverhead > target.MaxPayloadBytes;

    public void AddEntry(EntryId id, IReadOnlyList<byte[]> fields, long bytes)
    {
        _entries.Add((id, [.. fields]));
        (_lastId, _length) = (id, _length + 1);
        _entryBytes += bytes + PartOverhead + (fields.Count * FieldOverhead);
        if (IsLarge || _entryBytes > target.ChunkBytes)
            SpoolEntries();
    }

    public void AddGroup(ReadOnlySpan<byte> name, EntryId lastDeliveredId, long entriesRead)
    {
        _groups.Add(new(name.ToArray(), lastDeliveredId, entriesRead));
        _groupBytes += name.Length + PartOverhead;
    }

    public void AddConsumer(byte[] name, long seenAtMs, long activeAtMs)
    {
        if (_groups[^1].Consumers.TryAdd(name, (seenAtMs, activeAtMs)))
            _groupBytes += name.Length + PartOverhead;
    }

    public void AddPending(EntryId id, byte[] consumer, long deliveredAtMs, long deliveries)
    {
        AddConsumer(consumer, deliveredAtMs, deliveredAtMs);
        // The rest of the payload is left for later groups and consumers.
        if (_groupBytes < target.MaxPayloadBytes / 4 * 3)
        {
            _groups[^1].Pending.TryAdd(id, (consumer, deliveredAtMs, deliveries));
            _groupBytes += PendingBytes;
            return;
        }
        SpoolEntries();
        var options = Words($"0 {id} TIME {deliveredAtMs} RETRYCOUNT {deliveries} FORCE JUSTID");
        Spool(isEntry: false, [_groups[^1].Name, consumer, .. options]);
    }

    public ReadOnlySpan<byte> ToPayload() => StreamPayload.Of(_entries, Counters, _groups, IsForRedis70);

    /// <summary>The start of a large stream, to which <see cref="WriteTo"/> adds the rest.</summary>
    public ReadOnlySpan<byte> GroupsToPayload() =>
        StreamPayload.Of([], new(default, 0, default), _groups, IsForRedis70);

    public void WriteTo(ILargeKey key)
    {
        var file = _spool!.BaseStream;
        var end = file.Position;
        file.Position = 0;
        using var reader = new BinaryReader(file, Encoding.UTF8, leaveOpen: true);
        while (file.Position < end)
        {
            var isEntry = reader.ReadBoolean();
            var words = new byte[reader.Read7BitEncodedInt()][];
            for (var i = 0; i < words.Length; i++)
                words[i] = reader.ReadBytes(reader.Read7BitEncodedInt());
            key.Write(isEntry ? "XADD"u8 : "XCLAIM"u8, words, members: isEntry ? 1 : 0);
        }
        var (lastId, added, maxDeletedId) = Counters;
        // In two steps, because only MAXDELETEDID 0-0 lets XSETID set a last ID below the deleted one.
        var highest = new EntryId(ulong.MaxValue, ulong.MaxValue);
        key.Write("XSETID"u8, Words($"{highest} ENTRIESADDED {added} MAXDELETEDID {maxDeletedId}"), members: 0);
        key.Write("XSETID"u8, Words($"{lastId} MAXDELETEDID 0-0"), members: 0);
    }

    /// <inheritdoc/>
    public void Dispose() => _spool?.Dispose();

    private static byte[][] Words(string text) => [.. text.Split(' ').Select(Encoding.ASCII.GetBytes)];

    private void SpoolEntries()
    {
        _spool ??= new BinaryWriter(ScratchFile.Create());
        foreach (var (id, fields) in _entries)
        {
            if (id == _lastSpooledId)
                RepeatedIds++;
            else
                Spool(isEntry: true, [.. Words($"NOMKSTREAM {id}"), .. fields]);
            _lastSpooledId = id;
        }
        _entries.Clear();
    }

    private void Spool(bool isEntry, byte[][] words)
    {
        _spool!.Write(isEntry);
        _spool.Write7BitEncodedInt(words.Length);
        foreach (var word in words)
        {
            _spool.Write7BitEncodedInt(word.Length);
            _spool.Write(word);
        }
    }
}
