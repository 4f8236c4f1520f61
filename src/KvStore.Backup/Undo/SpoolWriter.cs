using System.Buffers;
using KvStore.Core;
using KvStore.Core.Backup;
using KvStore.Core.Replication.Messages;

namespace KvStore.Backup.Undo;

/// <summary>Fills a <see cref="Spool"/> record by record.</summary>
internal sealed class SpoolWriter(string folder) : IDisposable
{
    private readonly Spool _spool = new(folder);
    private readonly ArrayBufferWriter<byte> _block = new();

    public void Add(scoped in EntryRecord record)
    {
        var room = _block.GetSpan(EntryRecord.MaxSize(record.Key.Length, record.Value.Length));
        _block.Advance(record.Write(room, IncarnationId.None));
        if (_block.WrittenCount >= BackupEncoder.BlockBytes)
            Flush();
    }

    /// <summary>The records of a range, in their order.</summary>
    public Records Read(int range)
    {
        Flush();
        return _spool.Read(range);
    }

    public void Dispose() => _spool.Dispose();

    private void Flush()
    {
        _spool.Add(_block.WrittenMemory);
        _block.ResetWrittenCount();
    }
}
