using System.Buffers.Binary;

namespace KvStore.Core.Log.Reading;

/// <summary>
/// Reads every intact record of a damaged folder: those of the newest snapshot, and then those of its log. Unlike
/// <see cref="Recovery"/> it goes on after damage. That is safe because a record is valid in one place only.
/// </summary>
/// <param name="names">The folder's files, in ordinal order.</param>
/// <param name="open">Opens one of them.</param>
/// <param name="replica">Whose they must be.</param>
public sealed class SalvageReader(IReadOnlyList<string> names, Func<string, IDiskFile> open, ReplicaId replica)
    : IFolderReader
{
    /// <summary>One window of a <see cref="DamageSearch"/>.</summary>
    private const int SearchBytes = 64 * 1024;

    private IEnumerator<int>? _steps;
    private IDiskFile? _file;
    private ILogSink _sink = null!;
    private LogPosition _replayFrom;
    private LogPosition _claim;
    private LogPosition _end;
    private LogPosition _lastRecordEnd;
    private bool _isAfterGap;

    // The segment that must come next; 0 while the current file has shown no end.
    private long _next;

    /// <inheritdoc/>
    public int Gaps { get; private set; }

    /// <summary>True until the log begins.</summary>
    public bool IsInSnapshot { get; private set; } = true;

    /// <summary>After the last step: what the marker has recorded of the log's owner.</summary>
    public LogOwner Owner { get; private set; }

    /// <summary>After the last step: whether a record is readable at or after the last known sync.</summary>
    public bool ReachesLastSync => _lastRecordEnd >= _claim;

    /// <summary>After the last step: whether the log has no gap, and its end shows no loss.</summary>
    public bool IsLogWhole { get; private set; }

    /// <inheritdoc/>
    public bool Step(int byteBudget, ILogSink sink)
    {
        _sink = sink;
        _steps ??= ReadSnapshot().Concat(ReadLog()).GetEnumerator();
        for (long budget = byteBudget; budget > 0; budget -= _steps.Current)
        {
            if (!_steps.MoveNext())
                return true;
        }
        return false;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _steps?.Dispose();
        _file?.Dispose();
    }

    // Each iterator yields the bytes that it has dealt with.
    private IEnumerable<int> ReadSnapshot()
    {
        var number = names.Select(static name => LogFormat.TrySnapshot(name, out var n) ? n : 0).DefaultIfEmpty().Max();
        if (number == 0)
            yield break;
        var header = Open(LogFormat.SnapshotName(number), LogFileKind.Snapshot, number);
        _replayFrom = header?.Before ?? default;
        foreach (var bytes in ReadFile(new(number, LogHeader.Size), long.MaxValue, header))
            yield return bytes;
        if (_next == 0)
            Gaps++;
        (_end, _next, _isAfterGap) = (default, _replayFrom.Segment, false);
    }

    private IEnumerable<int> ReadLog()
    {
        IsInSnapshot = false;
        var (gaps, hasEnd) = (Gaps, false);
        var marker = names.Select(SegmentMarker.Parse).LastOrDefault(static m => m is not null);
        if (marker is { } current)
        {
            using var file = open(current.Name);
            var mark = SyncedMark.Read(file, replica) ?? default;
            (_claim, Owner) = (mark.Synced > _claim ? mark.Synced : _claim, mark.Owner);
        }
        foreach (var (number, endOffset) in SegmentChain.Read(names, open, replica, Ignore).Uncut(_replayFrom.Segment))
        {
            var header = Open(LogFormat.SegmentName(number), LogFileKind.Segment, number);
            var follows = number == _next || (_next == 0 && header?.Before == _end);
            // The spare segment does not follow either, but it has no record.
            _isAfterGap |= !follows;
            var offset = number == _replayFrom.Segment ? _replayFrom.Offset : LogHeader.Size;
            foreach (var bytes in ReadFile(new(number, offset), endOffset, header))
                yield return bytes;
            if (follows)
                hasEnd = !_isAfterGap && _next == 0 && _claim <= _end && header?.MarkedEnd <= _end.Offset
                    && number >= marker?.Segment && _file!.Length >= marker.Value.SizeBytes;
        }
        IsLogWhole = hasEnd && Gaps == gaps;
    }

    private IEnumerable<int> ReadFile(LogPosition from, long endOffset, LogHeader? header)
    {
        (_end, _next) = (from, 0);
        var reader = new RecordReader(_file!, from.Segment, from.Offset);
        while (reader.Offset < endOffset && _next == 0)
        {
            if (reader.TryRead(out var record, out var payload))
            {
                _end = new(from.Segment, reader.Offset);
                _lastRecordEnd = IsInSnapshot ? default : _end;
                Take(record, payload, header?.Version ?? LogFormat.Version);
                yield return record.Size;
                continue;
            }
            var search = new DamageSearch(_file!, from.Segment, reader.Offset);
            for (long budget = 1; !search.Step(ref budget) && search.ValidAt is null; budget = 1)
                yield return SearchBytes;
            _isAfterGap |= search.DirtyEnd > reader.Offset;
            if (search.ValidAt is not { } next)
                yield break;
            reader = new(_file!, from.Segment, next);
        }
    }

    private void Take(LogRecord record, ReadOnlyMemory<byte> payload, int version)
    {
        Gaps += _isAfterGap ? 1 : 0;
        _isAfterGap = false;
        _claim = record.Synced > _claim ? record.Synced : _claim;
        if (record.Kind is LogRecordKind.Seal or LogRecordKind.SnapshotEnd)
        {
            _next = payload.Length == sizeof(long)
                ? BinaryPrimitives.ReadInt64LittleEndian(payload.Span)
                : _replayFrom.Segment;
            return;
        }
        try
        {
            _sink.Apply(payload, version);
        }
        catch (FormatException)
        {
            Gaps++;
        }
    }

    private LogHeader? Open(string name, LogFileKind kind, long number)
    {
        _file?.Dispose();
        _file = open(name);
        return LogHeader.Read(_file, kind, number, replica, Ignore);
    }

    private static void Ignore(CorruptLogException misplacedHeader)
    {
        // The records carry their own file's number in their checksums.
    }
}
