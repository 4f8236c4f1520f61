namespace KvStore.Core.Log.Reading;

/// <summary>
/// Reads the records of a file one behind the other. Every chunk of the file gets memory of its own, so that items may
/// point into it for as long as a caller holds them.
/// </summary>
internal sealed class RecordReader(IDiskFile file, long number, long offset) : RecordParser(number, offset)
{
    /// <summary>
    /// Below what the runtime keeps as a large object, which only full collections give back. A greater record gets
    /// what it needs.
    /// </summary>
    private const int ChunkBytes = 64 * 1024;

    /// <summary>Returns false at the end of the file, at unwritten space and at damage.</summary>
    public bool TryRead(out LogRecord record, out ReadOnlyMemory<byte> payload)
    {
        while (!TryParse(out record, out payload))
        {
            var left = file.Length - Offset;
            if (NeededBytes == 0 || left < NeededBytes)
                return false;
            var chunk = GC.AllocateUninitializedArray<byte>((int)Math.Min(left, Math.Max(NeededBytes, ChunkBytes)));
            Unread = chunk.AsMemory(0, file.Read(Offset, chunk));
            if (Unread.Length < NeededBytes)
                return false;
        }
        return true;
    }
}
