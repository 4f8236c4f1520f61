using System.Buffers;

namespace KvStore.Core.Log.Scrubbing;

/// <summary>
/// Verifies the checksums of a segment or snapshot, one slice each time it is submitted. Unlike recovery, it never has
/// a whole record in memory. The disk's thread owns it from each submission until the completion.
/// </summary>
/// <param name="Kind">Segment or snapshot.</param>
/// <param name="Number">The file's number.</param>
/// <param name="Replica">The folder's owner.</param>
/// <param name="SliceBytes">The most that one submission reads.</param>
public sealed record FileCheck(LogFileKind Kind, long Number, ReplicaId Replica, int SliceBytes) : DiskRequest
{
    // The record whose payload is being read, and its checksum so far.
    private (LogRecord Head, long At)? _record;
    private uint _crc;
    private long _offset = LogHeader.Size;

    /// <summary>The file's name.</summary>
    public string Name => Kind == LogFileKind.Segment ? LogFormat.SegmentName(Number) : LogFormat.SnapshotName(Number);

    /// <summary>Where the next slice begins.</summary>
    public long Offset { get => _offset; init => _offset = value; }

    /// <summary>Where the records end. By default that is after a seal or a snapshot's last record.</summary>
    public long End { get; init; } = long.MaxValue;

    internal long MinLength { get; init; }

    internal LogHeader? Header { get; private set; }

    internal int LastSliceBytes { get; private set; }

    internal bool IsOver { get; private set; }

    internal string? Damage { get; private set; }

    internal bool CannotOpen { get; private set; }

    /// <summary>Checks the next slice.</summary>
    /// <param name="open">Opens a file so that the slice is read from the device.</param>
    /// <exception cref="IOException">The process lacks the descriptors or memory to open a file.</exception>
    public void Step(Func<string, IDiskFile> open)
    {
        ArgumentNullException.ThrowIfNull(open);
        LastSliceBytes = 0;
        var buffer = ArrayPool<byte>.Shared.Rent(SliceBytes);
        IDiskFile? file = null;
        try
        {
            file = open(Name);
            if (Header is not null || CheckHeader(file))
                CheckSlice(file, buffer);
        }
        catch (CorruptLogException error)
        {
            Fail(error.Offset, error.What);
        }
        catch (FileNotFoundException)
        {
            Fail(0, "the file is missing");
        }
        catch (IOException error) when (file is not null)
        {
            Fail(_offset, $"it can't be read: {error.Message.TrimEnd('.')}");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException && !IsShortage(error))
        {
            CannotOpen = true;
            Fail(0, $"it can't be opened: {error.Message.TrimEnd('.')}");
        }
        finally
        {
            file?.Dispose();
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    // ENOMEM, ENFILE and EMFILE say nothing about the file.
    private static bool IsShortage(Exception error) => error.HResult is 12 or 23 or 24;

    private bool CheckHeader(IDiskFile file)
    {
        if (!LogHeader.TryRead(file, Kind, Number, Replica, out var header))
            Fail(0, "the header is damaged");
        else if (file.Length < MinLength)
            Fail(file.Length, "the file is truncated");
        Header = header;
        return !IsOver;
    }

    private void CheckSlice(IDiskFile file, Span<byte> buffer)
    {
        var (from, wanted) = (_offset, (int)Math.Clamp(End - _offset, 0, SliceBytes));
        var bytes = buffer[..file.Read(from, buffer[..wanted])];
        // A head that the slice cuts is read again with the next one.
        while (!IsOver && bytes.Length >= (_record is null ? LogRecord.HeadBytes : 1))
        {
            var count = _record is var (head, at) ? TakeBody(head, at, bytes) : TakeHead(bytes);
            _offset += count;
            bytes = bytes[count..];
        }
        LastSliceBytes = (int)(_offset - from);
        IsOver |= _record is null && _offset >= End;
        if (!IsOver && LastSliceBytes == 0)
            Fail(_offset, "the file is truncated");
        else if (IsOver && Damage is null && Kind == LogFileKind.Snapshot && _offset != file.Length)
            Fail(_offset, "unexpected data after the end of the snapshot");
    }

    private int TakeHead(ReadOnlySpan<byte> bytes)
    {
        if (!LogRecord.TryReadHead(bytes, Number, _offset, out var head))
            Fail(_offset, "no valid record");
        (_record, _crc) = ((head, _offset), LogRecord.CrcStart(Number, _offset, head.Length));
        return LogRecord.FrameBytes;
    }

    private int TakeBody(LogRecord head, long at, ReadOnlySpan<byte> bytes)
    {
        var left = (int)(at + head.Size - _offset);
        _crc = Crc32c.Add(_crc, bytes[..Math.Min(left, bytes.Length)]);
        if (left > bytes.Length)
            return bytes.Length;
        (_record, IsOver) = (null, head.Kind is LogRecordKind.Seal or LogRecordKind.SnapshotEnd);
        if (Crc32c.End(_crc) != head.Crc)
            Fail(at, "checksum mismatch");
        return left;
    }

    private void Fail(long offset, string what) => (IsOver, Damage) = (true, $"{Name}, offset {offset}: {what}");
}
