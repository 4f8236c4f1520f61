namespace KvStore.Core.Replication.Messages;

/// <summary>Encoded entry records, one behind the other.</summary>
internal struct RecordBuffer()
{
    /// <summary>From this size on a record gets an array that fits it, which <see cref="Take"/> hands over.</summary>
    public const int LargeRecordBytes = 32 * 1024;

    // A buffer that one large batch has filled is not kept for the small ones that follow.
    private const int LargestKept = 1 << 20;

    private byte[] _bytes = [];
    private bool _fitsExactly;

    public int Count { get; private set; }

    public int Length { get; private set; }

    public readonly ReadOnlyMemory<byte> Written => _bytes.AsMemory(0, Length);

    public void Add(in EntryRecord record, IncarnationId origin)
    {
        var size = EntryRecord.MaxSize(record.Key.Length, record.Value.Length);
        // Only if that copies less than the record itself, or many large records would take quadratic time.
        _fitsExactly = size >= LargeRecordBytes && size > Length;
        if (_fitsExactly)
            Resize(Length + size + (size > LargestKept ? LargeRecordBytes : 0)); // A receipt must not double it.
        else if (_bytes.Length - Length < size)
            Resize(Math.Max(_bytes.Length * 2, checked(Length + size)));
        Length += record.Write(_bytes.AsSpan(Length), origin);
        Count++;
    }

    /// <summary>Adds records that are encoded already.</summary>
    public void Add(ReadOnlySpan<byte> records, int count)
    {
        _fitsExactly = false;
        if (_bytes.Length - Length < records.Length)
            Resize(Math.Max(_bytes.Length * 2, checked(Length + records.Length)));
        records.CopyTo(_bytes.AsSpan(Length));
        (Count, Length) = (Count + count, Length + records.Length);
    }

    /// <summary>Returns the records in memory that the caller may keep, and empties the buffer.</summary>
    public ReadOnlyMemory<byte> Take()
    {
        var isHandedOver = _fitsExactly || _bytes.Length > LargestKept;
        var taken = isHandedOver ? Written : CopyOf(Length);
        if (isHandedOver)
            _bytes = [];
        (Count, Length, _fitsExactly) = (0, 0, false);
        return taken;
    }

    private void Resize(int length) => _bytes = CopyOf(length);

    private readonly byte[] CopyOf(int length)
    {
        var copy = GC.AllocateUninitializedArray<byte>(length);
        Written.CopyTo(copy);
        return copy;
    }
}
