using System.Buffers;
using KvStore.Core.Storage;

namespace KvStore.Core.Backup;

/// <summary>A temporary file. Disposing frees its space, and a later write begins it again.</summary>
public interface ISpillFile : IDisposable
{
    /// <summary>Writes at an offset.</summary>
    /// <exception cref="IOException">The disk is full, or has failed.</exception>
    void Write(long offset, ReadOnlySpan<byte> bytes);

    /// <summary>Reads bytes that were written.</summary>
    /// <exception cref="IOException">The disk has failed.</exception>
    void Read(long offset, Span<byte> destination);
}

/// <summary>
/// The live members of one large key, as a sorted string table: blocks of records in a temporary file, with an index
/// and a small cache in memory. The records are those of a backup. Add all in their order, and then complete it.
/// </summary>
internal sealed class MemberFile(KeyType type, ISpillFile file) : ISpilledMembers, IEntryVisitor
{
    /// <summary>The index then takes about a thousandth of the file.</summary>
    private const int BlockBytes = 32 * 1024;

    /// <summary>Enough for the path of a search, and for readers at about a hundred places.</summary>
    private const int CachedBytes = 4 << 20;

    private readonly List<int> _firstRanks = [];
    private readonly List<(long Offset, int Length, uint Checksum)> _places = [];
    private readonly Dictionary<int, Block> _cache = [];
    private readonly Queue<int> _cacheOrder = [];
    private ArrayBufferWriter<byte> _pending = new();
    private int _writtenCount;
    private long _fileBytes;
    private long _cachedBytes;
    private Block _recent = new(0, [], []);

    public KeyType Type => type;

    public int Count { get; private set; }

    public long ExpiresAtMs { get; private set; }

    public long EarliestFieldDeadlineMs { get; private set; }

    /// <inheritdoc cref="Storage.Sets.MemberSet.IsRemnant"/>
    public bool IsRemnant => type == KeyType.Stream && Count > 0 && IsStreamPart(0) && IsStreamPart(Count - 1);

    /// <summary>Adds a member under its name in a backup; see <see cref="ExpiringField"/>.</summary>
    public void Visit(ReadOnlySpan<byte> key, in EntryView entry)
    {
        var room = _pending.GetSpan(EntryRecord.MaxSize(key.Length, entry.Length));
        _pending.Advance(EntryRecord.Of(key, entry).Write(room, IncarnationId.None));
        var isLasting = entry.ExpiresAtMs == 0 || (Count > 0 && ExpiresAtMs == 0);
        ExpiresAtMs = isLasting ? 0 : Math.Max(ExpiresAtMs, entry.ExpiresAtMs);
        var fieldMs = FieldDeadlineOf(key);
        if (fieldMs != 0 && (EarliestFieldDeadlineMs == 0 || fieldMs < EarliestFieldDeadlineMs))
            EarliestFieldDeadlineMs = fieldMs;
        Count++;
        if (_pending.WrittenCount >= BlockBytes)
            WriteBlock();
    }

    public void Complete()
    {
        if (_pending.WrittenCount > 0)
            WriteBlock();
        _pending = new();
    }

    public EntryRecord RecordAt(int rank)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)rank, (uint)Count, nameof(rank));
        if ((uint)(rank - _recent.FirstRank) >= (uint)_recent.Starts.Length)
        {
            var found = _firstRanks.BinarySearch(rank);
            _recent = BlockOf(found >= 0 ? found : ~found - 1);
        }
        ReadOnlySpan<byte> rest = _recent.Bytes.AsSpan(_recent.Starts[rank - _recent.FirstRank]);
        return EntryRecord.Read(ref rest, IncarnationId.None);
    }

    public Member At(int rank)
    {
        var record = RecordAt(rank);
        var name = StorageKey.Parse(record.Key);
        return new(name.IsFieldDeadline ? name.Member[ExpiringField.DeadlineBytes..] : name.Member, record.Value);
    }

    public long FieldDeadlineAt(int rank) => FieldDeadlineOf(RecordAt(rank).Key);

    public int LowerBound(scoped ReadOnlySpan<byte> name)
    {
        if (type <= KeyType.SortedSet)
            throw new InvalidOperationException($"The members of a spilled {type} are in no order.");
        var (low, high) = (0, Count);
        while (low < high)
        {
            var middle = low + ((high - low) / 2);
            (low, high) = At(middle).Name.SequenceCompareTo(name) < 0 ? (middle + 1, high) : (low, middle);
        }
        return low;
    }

    public bool TryGet(scoped ReadOnlySpan<byte> name, out EntryView entry)
    {
        var rank = LowerBound(name);
        var exists = rank < Count && At(rank).Name.SequenceEqual(name);
        entry = exists ? RecordAt(rank).Entry : default;
        return exists;
    }

    public bool IsStreamPart(int rank) => type == KeyType.Stream && StreamParts.KindOf(At(rank).Name) is not null;

    private static long FieldDeadlineOf(ReadOnlySpan<byte> name)
    {
        _ = ExpiringField.Split(name, out var deadlineMs);
        return deadlineMs;
    }

    private void WriteBlock()
    {
        file.Write(_fileBytes, _pending.WrittenSpan);
        _firstRanks.Add(_writtenCount);
        _places.Add((_fileBytes, _pending.WrittenCount, Crc32c.Of(_pending.WrittenSpan)));
        (_writtenCount, _fileBytes) = (Count, _fileBytes + _pending.WrittenCount);
        _pending.ResetWrittenCount();
    }

    // A block that leaves the cache is not reused, because spans may still point into it.
    private Block BlockOf(int number)
    {
        if (_cache.TryGetValue(number, out var block))
            return block;
        _cachedBytes += _places[number].Length;
        while (_cachedBytes > CachedBytes && _cacheOrder.TryDequeue(out var oldest))
        {
            _cache.Remove(oldest);
            _cachedBytes -= _places[oldest].Length;
        }
        _cacheOrder.Enqueue(number);
        return _cache[number] = ReadBlock(number);
    }

    private Block ReadBlock(int number)
    {
        var (offset, length, checksum) = _places[number];
        var bytes = GC.AllocateUninitializedArray<byte>(length);
        file.Read(offset, bytes);
        if (Crc32c.Of(bytes) != checksum)
            throw new IOException("a temporary file is damaged");
        var endRank = number + 1 < _firstRanks.Count ? _firstRanks[number + 1] : Count;
        var starts = new int[endRank - _firstRanks[number]];
        ReadOnlySpan<byte> rest = bytes;
        for (var i = 0; i < starts.Length; i++)
        {
            starts[i] = length - rest.Length;
            EntryRecord.Skip(ref rest, out _);
        }
        return new(_firstRanks[number], bytes, starts);
    }

    private sealed record Block(int FirstRank, byte[] Bytes, int[] Starts);
}
