using System.Buffers;
using System.IO.Hashing;
using KvStore.Core;
using KvStore.Core.Backup;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Core.Storage;

namespace KvStore.Backup;

/// <summary>Keeps records in a temporary file, sorted into ranges, until the backup is written.</summary>
/// <param name="folder">Gets the file. It is created with the first record.</param>
internal sealed class Spool(string folder) : IDisposable
{
    /// <summary>A larger buffer is not kept for the next page, since each range has one.</summary>
    private const int RetainedBytes = 128 * 1024;

    private readonly List<(long Offset, int Length, ulong Hash)>?[] _blocks =
        new List<(long, int, ulong)>?[RangeSet.Ranges];

    private readonly ArrayBufferWriter<byte>?[] _sorted = new ArrayBufferWriter<byte>?[RangeSet.Ranges];
    private FileStream? _file;

    /// <summary>Whether it also takes patches, and flushes, which go to every range.</summary>
    public bool IsOfLog { get; init; }

    /// <summary>The size of the file.</summary>
    public long Length { get; private set; }

    /// <summary>The oldest backup format that can hold what was added.</summary>
    public uint FormatNeeded { get; private set; }

    /// <summary>Whether the deadline of a hash's field was added.</summary>
    public bool HasFieldDeadlines { get; private set; }

    /// <summary>Adds blocks of records without origin. Those of one range keep their order.</summary>
    /// <exception cref="FormatException">They are malformed.</exception>
    public void Add(params IEnumerable<ReadOnlyMemory<byte>> blocks)
    {
        foreach (var block in blocks)
            Sort(block.Span);
        for (var range = 0; range < _sorted.Length; range++)
        {
            if (_sorted[range] is not { WrittenCount: > 0 } records)
                continue;
            RandomAccess.Write((_file ??= Create()).SafeFileHandle, records.WrittenSpan, Length);
            (_blocks[range] ??= []).Add((Length, records.WrittenCount, XxHash3.HashToUInt64(records.WrittenSpan)));
            Length += records.WrittenCount;
            records.ResetWrittenCount();
            _sorted[range] = records.Capacity > RetainedBytes ? null : records;
        }
    }

    /// <summary>Forgets the records of a range, or all for null.</summary>
    public void Discard(int? range) => Array.Clear(_blocks, range ?? 0, range is null ? _blocks.Length : 1);

    public bool Has(int range) => _blocks[range] is not null;

    /// <summary>The records of a range. A block is valid until the next is read.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> Read(int range)
    {
        var buffer = new byte[_blocks[range]?.Max(static block => block.Length) ?? 0];
        foreach (var (offset, length, hash) in _blocks[range] ?? [])
        {
            _file!.Position = offset;
            _file.ReadExactly(buffer, 0, length);
            yield return XxHash3.HashToUInt64(buffer.AsSpan(0, length)) == hash
                ? buffer.AsMemory(0, length)
                : throw new IOException($"a temporary file in {folder} is damaged");
        }
    }

    public void Dispose() => _file?.Dispose();

    private void Sort(ReadOnlySpan<byte> rest)
    {
        while (!rest.IsEmpty)
        {
            var before = rest;
            var record = EntryRecord.Read(ref rest, IncarnationId.None);
            if (IsOfLog && record.Kind == RecordKind.Flush)
            {
                foreach (ref var records in _sorted.AsSpan())
                    (records ??= new()).Write(before[..^rest.Length]);
                continue;
            }
            if (record.Kind >= RecordKind.Flush && !IsOfLog)
                throw new FormatException($"a record is not an entry ({record.Kind})");
            FormatNeeded = Math.Max(FormatNeeded, BackupFormat.VersionNeededBy(record));
            var name = StorageKey.Parse(record.Key);
            HasFieldDeadlines |= name.Collection == KeyTypes.FieldDeadline && record.Kind != RecordKind.Deleted;
            (_sorted[Slot.Of(record.Key) / RangeSet.SlotsPerRange] ??= new()).Write(before[..^rest.Length]);
        }
    }

    private FileStream Create()
    {
        var path = Path.Combine(folder, $"kvstore-{Path.GetRandomFileName()}.spool");
        var file = BackupFile.Create(path, excludesGroup: true);
        // Without a name, it disappears even if the process is killed.
        File.Delete(path);
        return file;
    }
}
