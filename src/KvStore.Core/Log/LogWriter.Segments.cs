using System.Buffers.Binary;
using KvStore.Core.Binary;

namespace KvStore.Core.Log;

/// <content>
/// Segments: the next one is always there before it is needed. A segment past its size is synced while writes to it go
/// on; then it is sealed, the little that came meanwhile is synced with the seal, and the next one takes over.
/// </content>
public sealed partial class LogWriter
{
    private const int RewriteBytes = 256 * 1024;

    private readonly List<long> _segments = [];
    private readonly HashSet<DeleteFile> _deletions = new(ReferenceEqualityComparer.Instance);
    private readonly ByteWriter _seal = new();
    private readonly Queue<IDiskFile> _unsynced = new(2);
    private CreateFile? _creation;
    private TrimFile? _trim;
    private long _created;
    private LogPosition _before;

    // At which sizes the current segment and the next one are full. They double up to the setting, so that a log of two
    // keys does not take the space of one that is written to all day.
    private long _size;
    private long _spareSize;
    private long _nextSize;
    private string? _createError;
    private IDiskFile? _spare;
    private bool _sealing;
    private long _retired;

    /// <summary>Segments in the folder, the spare one not counted.</summary>
    public int Segments => _segments.Count;

    /// <summary>Gives <see cref="DeleteFile.KeptAtMs"/> for a file that a snapshot replaces now.</summary>
    public Func<string, long?> KeptAtMs { get; set; } = static _ => null;

    internal ReplicaId Replica => _tail.Replica;

    /// <summary>The least length of the current segment's file.</summary>
    internal long ReservedBytes => _size;

    /// <summary>The next segment; null until it exists.</summary>
    internal SegmentMarker? Spare => _spare is null ? null : new(_created, _spareSize);

    private bool IsPastSize =>
        (Written.Offset >= _size || Written.Segment == _retired) && _spare is not null && !_stopped;

    /// <summary>
    /// Deletes the segments before the one that <paramref name="replayFrom"/> is in. Only behind a published snapshot.
    /// </summary>
    public void Truncate(LogPosition replayFrom)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(replayFrom, Written);
        while (_segments.Count > 0 && _segments[0] < replayFrom.Segment)
        {
            var name = LogFormat.SegmentName(_segments[0]);
            Delete(name, KeptAtMs(name));
            _sealedBytes.Remove(_segments[0]);
            _segments.RemoveAt(0);
        }
    }

    /// <summary>Moves on to the next segment as soon as that exists, if it <see cref="CanWrite"/>.</summary>
    public void SealEarly()
    {
        if (!CanWrite)
            return;
        _retired = Written.Segment;
        Rotate();
    }

    /// <summary>Has the current segment sealed early, and returns its number; null to try again later.</summary>
    internal long? RetireSegment()
    {
        if (!CanWrite)
            return null;
        _retired = Written.Segment;
        // The next one may be damaged too. Its creation ends in the rotation.
        if (_spare is not null)
        {
            _spare.Dispose();
            _spare = null;
            Delete(LogFormat.SegmentName(_created));
            CreateSegment(_created, _before);
        }
        return _retired;
    }

    // What was read may have been in the page cache only: it is synced before a segment says that the log ends behind
    // it. Of an empty segment that goes for the one before it too: the process may have been killed before its seal was
    // synced.
    private void SyncTail()
    {
        if (!_unsynced.TryDequeue(out var file))
        {
            CreateSegment(_tail.NextSegment, _tail.End);
            return;
        }
        WriteAgain(file);
        Sync(file, _tail.End);
    }

    // A sync may have failed before the process ended. The kernel has forgotten then which pages did not reach the
    // disk, and this sync would succeed without them; so what no record says was synced is written once more.
    private void WriteAgain(IDiskFile file)
    {
        if (!LogFormat.TrySegment(file.Name, out var number) || number < _tail.Claimed.Segment)
            return;
        var at = number == _tail.Claimed.Segment ? _tail.Claimed.Offset : 0;
        var end = number == _tail.End.Segment ? _tail.End.Offset : file.Length;
        var bytes = new byte[RewriteBytes];
        while (at < end)
        {
            var count = file.Read(at, bytes.AsSpan(0, (int)Math.Min(bytes.Length, end - at)));
            if (count == 0)
                return;
            file.Write(at, bytes.AsSpan(0, count));
            at += count;
        }
    }

    private void CreateSegment(long number, LogPosition before)
    {
        (_created, _before) = (number, before);
        if (!TrySizeSegment(out _spareSize))
            return;
        var header = new LogHeader(
            LogFileKind.Segment, number, _tail.Replica, before, _settings.TellsOnlyClaimed ? _disk.Boot : 0);
        _creation = new CreateFile(LogFormat.SegmentName(number), header.ToArray(), _spareSize);
        _disk.Submit(_creation);
    }

    private void OnCreated(DiskDone done)
    {
        _creation = null;
        _createError = done.Error?.Message;
        if (done.Error is not null)
            return;
        _spare = done.File;
        if (_current is null)
        {
            _tail.Sealed?.Dispose();
            TrimTail();
            foreach (var name in _tail.Leftovers)
                Delete(name, IsReplaced(name) ? KeptAtMs(name) : null);
            EnterSpare();
        }
        else
        {
            Rotate();
        }
    }

    // The new header says where the old segment ends: now what is behind may go, and the blocks that were reserved with
    // it.
    private void TrimTail()
    {
        if (_tail.File is null || _tail.File.Length <= _tail.End.Offset)
        {
            _tail.File?.Dispose();
            return;
        }
        _trim = new TrimFile(_tail.File, _tail.End.Offset);
        _disk.Submit(_trim);
    }

    private void OnTrimmed()
    {
        _trim = null;
        _tail.File!.Dispose();
        RetrySegment();
    }

    private void EnterSpare()
    {
        if (_current is not null)
            _sealedBytes[Written.Segment] = CurrentBytes;
        _current?.Dispose();
        _current = _spare;
        _spare = null;
        _sealing = false;
        _segments.Add(_created);
        Counters.SegmentsBegun++;
        Written = Synced = new LogPosition(_created, LogHeader.Size);
        _size = _spareSize;
        _marker.Write(new SegmentMarker(_created, _size));
        _nextSize = Math.Clamp(_size * 2, SmallestBytes, _settings.SegmentBytes);
        CreateSegment(_created + 1, new LogPosition(_created, 0));
    }

    private void Rotate()
    {
        if (IsPastSize && !IsSyncing && !_sealing && Failure is null && !BeginSync())
            Seal();
    }

    // Written stays before the seal: it must never be taken for a position to replay from, or recovery would not see
    // the seal.
    private void Seal()
    {
        LogRecord.Begin(_seal);
        BinaryPrimitives.WriteInt64LittleEndian(_seal.Append(sizeof(long)), _created);
        if (!WriteRecord(_seal, LogRecordKind.Seal))
            return;
        _sealing = true;
        Sync(_current!, Written);
    }

    // The last run may have ended between a snapshot and the removal of the segments before it.
    private bool IsReplaced(string name) =>
        LogFormat.TrySegment(name, out var number) && _segments is [var first, ..] && number < first;

    private void Delete(string name) => Delete(name, keptAtMs: null);

    private void Delete(string name, long? keptAtMs)
    {
        var deletion = new DeleteFile(name) { KeptAtMs = keptAtMs };
        _deletions.Add(deletion);
        _disk.Submit(deletion);
    }

    private bool OnDeleted(DiskDone done)
    {
        if (done.Request is not DeleteFile deletion || !_deletions.Remove(deletion))
            return false;
        // One that can't be deleted is no danger, since nothing refers to it; the next start tries again.
        if (done.Error is null && LogFormat.TrySegment(deletion.Name, out _))
            Counters.SegmentsDeleted++;
        return true;
    }
}
