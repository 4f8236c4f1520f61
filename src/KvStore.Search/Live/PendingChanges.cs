namespace KvStore.Search.Live;

/// <summary>Estimates the size of the changes that one index has yet to apply.</summary>
internal sealed class PendingChanges
{
    /// <summary>A text of words that are all new takes about this many times its size.</summary>
    private const int IndexBytesPerByte = 4;

    /// <summary>Little of a longer value is new to the index, or indexed at all.</summary>
    private const int MaxValueBytes = 64 * 1024;

    /// <summary>The size of a document without values.</summary>
    private const int MinDocumentBytes = 64;

    private long _documentBytes = MinDocumentBytes;
    private int _valuesLeft;

    /// <summary>The written values, which say how long indexing will take.</summary>
    public long ValueBytes { get; private set; }

    /// <summary>By how much the index may grow or shrink.</summary>
    public long IndexBytes { get; private set; }

    /// <summary>Counts a key that joins the backlog, whose document may be added or removed.</summary>
    public void AddKey(int maxValues) => (_valuesLeft, IndexBytes) = (maxValues, IndexBytes + _documentBytes);

    /// <summary>Counts a value, unless the last key has had all of its own: a key is read only once.</summary>
    public void AddValue(int bytes)
    {
        if (_valuesLeft == 0 || bytes == 0)
            return;
        _valuesLeft--;
        ValueBytes += Math.Min(bytes, MaxValueBytes);
        IndexBytes += Math.Min(bytes, MaxValueBytes) * IndexBytesPerByte;
    }

    /// <summary>Takes note of a batch, given the share of the keys that is left and the documents' mean size.</summary>
    public void Shrink(double shareLeft, long documentBytes)
    {
        (ValueBytes, IndexBytes) = ((long)(ValueBytes * shareLeft), (long)(IndexBytes * shareLeft));
        _documentBytes = Math.Max(documentBytes, MinDocumentBytes);
    }
}
