using System.Buffers.Binary;

namespace KvStore.Core.Log.Reading;

/// <summary>
/// Reads a snapshot: blocks of items, then an end record that counts them, and nothing behind it. It is published only
/// when it is complete and synced, so that anything else is damage.
/// </summary>
internal sealed class SnapshotReader(IDiskFile file, long number, int version)
{
    private const int EndPayloadBytes = 2 * sizeof(long);

    private RecordReader _reader = new(file, number, LogHeader.Size);
    private DamageSearch? _search;
    private long _blocks;
    private long _items;

    /// <summary>The greatest position of the log that was synced while it was written.</summary>
    public LogPosition Claim { get; private set; }

    /// <inheritdoc cref="Recovery.Replayed"/>
    public StoredItems? Replayed { get; init; }

    /// <summary>Whether to go on after unreadable blocks, if <see cref="ILogSink.TrySkipTo"/> allows it.</summary>
    public bool SkipsLostBlocks { get; set; }

    /// <summary>The first damage that was skipped; null for none.</summary>
    public CorruptLogException? Skipped { get; private set; }

    /// <summary>Bytes read.</summary>
    public long Offset => _reader.Offset;

    /// <summary>
    /// Goes on for about <paramref name="budget"/> bytes, which it takes off; true when all was read.
    /// </summary>
    /// <exception cref="CorruptLogException">It is damaged.</exception>
    public bool Step(ref long budget, ILogSink sink)
    {
        while (budget > 0)
        {
            var offset = _reader.Offset;
            if (!_reader.TryRead(out var record, out var payload))
            {
                Skip(offset, ref budget, sink);
                continue;
            }
            budget -= record.Size;
            Claim = record.Synced > Claim ? record.Synced : Claim;
            switch (record.Kind)
            {
                case LogRecordKind.Block:
                    _blocks++;
                    ApplyItems(payload, sink, offset);
                    break;
                case LogRecordKind.SnapshotEnd:
                    CheckEnd(payload.Span, offset);
                    return true;
                default:
                    throw Damage(offset, $"unexpected {record.Kind} record in a snapshot");
            }
        }
        return false;
    }

    private void Skip(long offset, ref long budget, ILogSink sink)
    {
        var damage = Damage(offset, offset >= file.Length ? "the snapshot is truncated" : "the snapshot is damaged");
        if (!SkipsLostBlocks || version != LogFormat.Version)
            throw damage;
        _search ??= new DamageSearch(file, number, offset);
        long window = 1;
        var isOver = _search.Step(ref window);
        budget += window - 1;
        if (!isOver && _search.ValidAt is null)
            return;
        if (_search.ValidAt is not { } next || !TrySkipTo(next, sink))
            throw Skipped ?? damage;
        (_reader, _search) = (new(file, number, next), null);
        Skipped ??= damage;
    }

    private bool TrySkipTo(long offset, ILogSink sink)
    {
        if (!new RecordReader(file, number, offset).TryRead(out var record, out var items))
            return false;
        try
        {
            return record.Kind == LogRecordKind.Block && sink.TrySkipTo(items);
        }
        catch (FormatException error)
        {
            throw Damage(offset, Recovery.Malformed + error.Message.TrimEnd('.'));
        }
    }

    private void ApplyItems(ReadOnlyMemory<byte> payload, ILogSink sink, long offset)
    {
        try
        {
            _items += sink.Apply(payload, version).Items;
            Replayed?.Invoke(file.Name, offset + LogRecord.HeadBytes, payload);
        }
        catch (FormatException error)
        {
            throw Damage(offset, Recovery.Malformed + error.Message.TrimEnd('.'));
        }
    }

    private void CheckEnd(ReadOnlySpan<byte> payload, long offset)
    {
        var hasTotals = payload.Length == EndPayloadBytes
            && BinaryPrimitives.ReadInt64LittleEndian(payload) == _blocks
            && BinaryPrimitives.ReadInt64LittleEndian(payload[sizeof(long)..]) == _items;
        if (!hasTotals && Skipped is null)
        {
            throw Damage(
                offset, $"the snapshot's totals do not match the {_blocks} blocks and {_items} items read");
        }
        if (_reader.Offset != file.Length)
            throw Damage(_reader.Offset, "unexpected data after the end of the snapshot");
    }

    private CorruptLogException Damage(long offset, string what) => new(file.Name, offset, what, Recovery.Advice);
}
