using KvStore.Core.Binary;

namespace KvStore.Core.Log;

/// <content>
/// Records: items collect in the last one. One turn of the owner may append more than a record should hold; then
/// several wait, in order.
/// </content>
public sealed partial class LogWriter
{
    /// <summary>A buffer that has held more is replaced after <see cref="IdleTicks"/> without such a record.</summary>
    private const int SmallRecordBytes = 64 * 1024;
    private const int IdleTicks = 10;

    private readonly Queue<(ByteWriter Record, long Items)> _full = new();
    private ByteWriter _buffer = new();
    private long _fullBytes;
    private int _ticksUntilShrink;

    /// <summary>Bytes of items that wait for <see cref="Write"/>.</summary>
    public long BufferedBytes => _fullBytes + _buffer.Length - LogRecord.HeadBytes;

    /// <summary>Is shown each record that is written.</summary>
    public StoredItems? Stored { get; init; }

    /// <summary>Encodes an item; its memory may be reused at once.</summary>
    public void Append(ILogItem item)
    {
        ArgumentNullException.ThrowIfNull(item);
        if (_buffer.Length >= _settings.RecordBytes)
        {
            _full.Enqueue((_buffer, ItemsAppended));
            _fullBytes += _buffer.Length;
            // The next record is likely to fill too, and growing to that size would copy and clear as much again.
            _buffer = new ByteWriter(_settings.RecordBytes + (_settings.RecordBytes / 4));
            LogRecord.Begin(_buffer);
        }
        item.Write(_buffer);
        ItemsAppended++;
    }

    /// <summary>Encodes an item that accompanies another, and that no reply or sync waits for.</summary>
    public void AppendUncounted(ILogItem item)
    {
        Append(item);
        ItemsAppended--;
    }

    /// <summary>Frees the buffer that a load has grown, once the load is over. Call it ten times a second.</summary>
    public void Tick()
    {
        if (_ticksUntilShrink == 0 || BufferedBytes > 0 || --_ticksUntilShrink > 0)
            return;
        _buffer = new ByteWriter();
        LogRecord.Begin(_buffer);
    }

    /// <summary>Writes all that waits, the last record as one of this kind; false when the disk refused one.</summary>
    private bool WriteRecords(LogRecordKind kind)
    {
        while (_full.TryPeek(out var full))
        {
            if (!WriteItems(full.Record, LogRecordKind.Batch, full.Items))
                return false;
            _full.Dequeue();
            _fullBytes -= full.Record.Length;
        }
        if (!WriteItems(_buffer, kind, ItemsAppended))
            return false;
        LogRecord.Begin(_buffer);
        return true;
    }

    private bool WriteItems(ByteWriter record, LogRecordKind kind, long upTo)
    {
        if (!WriteRecord(record, kind))
            return false;
        Stored?.Invoke(_current!.Name, Written.Offset + LogRecord.HeadBytes, record.Memory[LogRecord.HeadBytes..]);
        Written = Written with { Offset = Written.Offset + record.Length };
        ItemsWritten = upTo;
        if (record.Length > SmallRecordBytes)
            _ticksUntilShrink = IdleTicks;
        return true;
    }

    // The part that was written has taken the last of the space, and a snapshot needs some to make more.
    private void GiveBack()
    {
        try
        {
            _current!.Cut(Math.Max(Written.Offset, _size));
        }
        catch (IOException)
        {
            // The next write says what is the matter with the disk.
        }
    }

    private bool WriteRecord(ByteWriter record, LogRecordKind kind)
    {
        LogRecord.Complete(record, Written.Segment, Written.Offset, kind, Synced);
        try
        {
            _current!.Write(Written.Offset, record.Bytes);
        }
        catch (IOException error)
        {
            Counters.FailedWrites++;
            _writeError = error.Message;
            GiveBack();
            return false;
        }
        _writeError = null;
        (_claim, _claimItems) = (Synced, ItemsSynced);
        Counters.Records++;
        Counters.BytesWritten += record.Length;
        return true;
    }
}
