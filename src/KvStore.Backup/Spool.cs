using System.Buffers;
using System.IO.Hashing;
using KvStore.Core;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Core.Storage;

namespace KvStore.Backup;

/// <summary>Keeps records in a temporary file, sorted into ranges, until they are needed.</summary>
/// <param name="folder">Gets the file.</param>
internal sealed class Spool(string folder) : IDisposable
{
    /// <summary>A larger buffer is not kept for the next page, since each range has one.</summary>
    private const int RetainedBytes = 128 * 1024;

    private readonly List<(long Offset, int Length, ulong Hash)>?[] _blocks =
        new List<(long, int, ulong)>?[RangeSet.Ranges];

    private readonly ArrayBufferWriter<byte>?[] _sorted = new ArrayBufferWriter<byte>?[RangeSet.Ranges];
    private readonly long[] _weights = new long[RangeSet.Ranges];
    private readonly TemporaryFile _file = new(folder);
    private long _bufferedBytes;

    /// <summary>Whether it also takes patches.</summary>
    public bool IsOfLog { get; init; }

    /// <summary>Up to this much stays in memory, so that little data needs no file.</summary>
    public int BufferBytes { get; init; }

    /// <summary>The size of the file.</summary>
    public long Length { get; private set; }

    /// <summary>Whether the deadline of a hash's field was added.</summary>
    public bool HasFieldDeadlines { get; private set; }

    /// <summary>Adds blocks of records without origin. Those of one range keep their order.</summary>
    /// <exception cref="FormatException">They are malformed.</exception>
    public void Add(params IEnumerable<ReadOnlyMemory<byte>> blocks)
    {
        foreach (var block in blocks)
            Sort(block.Span);
        WriteIfFull();
    }

    /// <summary>Adds a record to a range of the caller's choice.</summary>
    public void Add(int range, scoped in EntryRecord record)
    {
        var buffer = _sorted[range] ??= new();
        var room = buffer.GetSpan(EntryRecord.MaxSize(record.Key.Length, record.Value.Length));
        Advance(range, record.Write(room, IncarnationId.None));
        WriteIfFull();
    }

    /// <summary>The same for an encoded one.</summary>
    public void Add(int range, ReadOnlySpan<byte> record)
    {
        Buffer(range, record);
        WriteIfFull();
    }

    /// <summary>Forgets the records of a range, or all for null.</summary>
    public void Discard(int? range)
    {
        foreach (var each in range is { } one ? [one] : Enumerable.Range(0, RangeSet.Ranges))
        {
            _bufferedBytes -= _sorted[each]?.WrittenCount ?? 0;
            (_blocks[each], _sorted[each], _weights[each]) = (null, null, 0);
        }
        if (!Array.TrueForAll(_blocks, static blocks => blocks is null))
            return;
        _file.Dispose();
        Length = 0;
    }

    public bool Has(int range) => _weights[range] > 0;

    /// <summary>The records of a range, in their order.</summary>
    public Records Read(int range) => new(ReadBlocks(range), _weights[range]);

    public void Dispose() => _file.Dispose();

    private IEnumerable<ReadOnlyMemory<byte>> ReadBlocks(int range)
    {
        var buffer = new byte[_blocks[range]?.Max(static block => block.Length) ?? 0];
        foreach (var (offset, length, hash) in _blocks[range] ?? [])
        {
            _file.Read(offset, buffer.AsSpan(0, length));
            yield return XxHash3.HashToUInt64(buffer.AsSpan(0, length)) == hash
                ? buffer.AsMemory(0, length)
                : throw new IOException($"a temporary file in {folder} is damaged");
        }
        if (_sorted[range] is { WrittenCount: > 0 } rest)
            yield return rest.WrittenMemory;
    }

    private void Sort(ReadOnlySpan<byte> rest)
    {
        while (!rest.IsEmpty)
        {
            var before = rest;
            var record = EntryRecord.Read(ref rest, IncarnationId.None);
            // A flush has no key, and belongs to every range.
            if (record.Kind == RecordKind.Flush)
            {
                for (var range = 0; range < RangeSet.Ranges; range++)
                    Buffer(range, before[..^rest.Length]);
                continue;
            }
            if (record.Kind > RecordKind.Flush && !IsOfLog)
                throw new FormatException($"a record is not an entry ({record.Kind})");
            var name = StorageKey.Parse(record.Key);
            HasFieldDeadlines |= name.Collection == KeyTypes.FieldDeadline && record.Kind != RecordKind.Deleted;
            Buffer(Slot.Of(record.Key) / RangeSet.SlotsPerRange, before[..^rest.Length]);
        }
    }

    private void Buffer(int range, ReadOnlySpan<byte> record)
    {
        record.CopyTo((_sorted[range] ??= new()).GetSpan(record.Length));
        Advance(range, record.Length);
    }

    private void Advance(int range, int recordBytes)
    {
        _sorted[range]!.Advance(recordBytes);
        _weights[range] += Records.WeightOf(recordBytes);
        _bufferedBytes += recordBytes;
    }

    private void WriteIfFull()
    {
        if (_bufferedBytes <= BufferBytes)
            return;
        for (var range = 0; range < _sorted.Length; range++)
        {
            if (_sorted[range] is not { WrittenCount: > 0 } records)
                continue;
            _file.Write(Length, records.WrittenSpan);
            (_blocks[range] ??= []).Add((Length, records.WrittenCount, XxHash3.HashToUInt64(records.WrittenSpan)));
            Length += records.WrittenCount;
            _bufferedBytes -= records.WrittenCount;
            records.ResetWrittenCount();
            _sorted[range] = records.Capacity > RetainedBytes ? null : records;
        }
    }
}
