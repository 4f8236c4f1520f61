using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace KvStore.Protocol.Resp;

/// <summary>One reply would exceed <c>kv.limits.reply</c>; the executor answers with an error in its place.</summary>
public sealed class ReplyTooLongException : Exception
{
    /// <summary>Creates the exception.</summary>
    public ReplyTooLongException()
    {
    }

    /// <summary>Creates the exception with a message.</summary>
    public ReplyTooLongException(string message)
        : base(message)
    {
    }

    /// <summary>Creates the exception with a message and a cause.</summary>
    public ReplyTooLongException(string message, Exception innerException)
        : base(message, innerException)
    {
    }

    /// <summary>The bytes for which the node has no room; 0 if the limit is the cause.</summary>
    public long LackingBytes { get; init; }

    /// <summary>True if the command is a read that may run again when there is room.</summary>
    public bool CanWait { get; init; }
}

/// <summary>
/// A connection's output: an array that grows, is sent, cleared and used again. The store writes to it while it has
/// the batch; the connection reads it when it has the batch back. Large arrays come from the shared pool and go back to
/// it when the buffer is cleared, so that neither idle connections hold them nor busy ones allocate them.
/// </summary>
public sealed class ReplyBuffer
{
    /// <summary>The most that a connection keeps between batches. Larger arrays are given back.</summary>
    public const int RetainedBytes = 64 * 1024;

    /// <summary>The longest header that is written after its values.</summary>
    internal const int MaxHeaderBytes = 64;

    // The pool would round a larger array up to a power of two, and keep it.
    private const int MaxPooledBytes = 8 * 1024 * 1024;
    private const int InitialBytes = 4 * 1024;

    // What a reply within another may have in any case: every status, and every error that the store gives by itself.
    private const int ShortReplyBytes = 1024;

    // A measured reply lacks the digits of its lengths, so it gets one part in this many more.
    private const int UnmeasuredPart = 8;

    private readonly int _maxReplyBytes;

    // The start of the reply that was measured last, and its least size.
    private (int ReplyStart, long Bytes) _measured;

    // From where on the limit counts, where it is not from the beginning of the reply: within another one.
    private long? _limitedFrom;
    private byte[] _bytes = GC.AllocateUninitializedArray<byte>(InitialBytes);
    private bool _isRented;

    /// <summary>Creates a buffer whose single replies stay within <paramref name="maxReplyBytes"/>.</summary>
    public ReplyBuffer(int maxReplyBytes)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(maxReplyBytes, InitialBytes);
        _maxReplyBytes = maxReplyBytes;
    }

    /// <summary>
    /// The array; the replies are its first <see cref="Length"/> bytes. Not to be used after <see cref="Clear"/>.
    /// </summary>
    public byte[] Bytes => _bytes;

    /// <summary>How many bytes were written.</summary>
    public int Length { get; private set; }

    /// <summary>What was written.</summary>
    public ReadOnlySpan<byte> Written => _bytes.AsSpan(0, Length);

    /// <summary>Accounts for the large arrays; null if nothing does.</summary>
    public IReplyClaim? Claim { get; set; }

    internal int ReplyStart { get; private set; }

    internal int MaxReplyBytes => _maxReplyBytes;

    /// <summary>
    /// Forgets what was written, after it was sent, and gives back an array that grew beyond the ordinary.
    /// </summary>
    public void Clear()
    {
        Length = 0;
        ReplyStart = 0;
        _measured = default;
        if (_bytes.Length > RetainedBytes)
            Replace(GC.AllocateUninitializedArray<byte>(InitialBytes), isRented: false);
    }

    /// <summary>Marks where the next command's reply begins: what a rollback returns to.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void BeginReply() => ReplyStart = Length;

    /// <summary>Takes back the reply that was begun.</summary>
    internal void Rollback() => Length = ReplyStart;

    /// <summary>Takes back what stands behind <paramref name="mark"/>.</summary>
    internal void CutTo(int mark) => Length = mark;

    /// <summary>
    /// Room for <paramref name="count"/> bytes behind what was written; <see cref="Advance"/> makes them count.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal Span<byte> Reserve(int count)
    {
        if (_bytes.Length - Length < count)
            Grow(count);
        return MemoryMarshal.CreateSpan(ref Unsafe.Add(ref MemoryMarshal.GetArrayDataReference(_bytes), Length), count);
    }

    internal void Expect(long replyBytes)
    {
        ThrowIfTooLong(replyBytes);
        _measured = (ReplyStart, replyBytes);
    }

    internal void ThrowIfTooLong(long replyBytes)
    {
        if (ReplyStart + replyBytes - (_limitedFrom ?? ReplyStart) > _maxReplyBytes)
            throw new ReplyTooLongException();
    }

    internal Place BeginNested()
    {
        var outer = new Place(ReplyStart, _limitedFrom);
        _limitedFrom = Math.Max(_limitedFrom ?? ReplyStart, (long)Length + ShortReplyBytes - _maxReplyBytes);
        ReplyStart = Length;
        return outer;
    }

    /// <summary>Lifts the limit, up to the largest array, until <see cref="EndNested"/>.</summary>
    internal Place BeginUnlimited()
    {
        var outer = new Place(ReplyStart, _limitedFrom);
        _limitedFrom = Array.MaxLength - _maxReplyBytes;
        return outer;
    }

    internal void EndNested(Place outer) => (ReplyStart, _limitedFrom) = (outer.ReplyStart, outer.LimitedFrom);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void Advance(int count) => Length += count;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void Write(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(Reserve(bytes.Length));
        Length += bytes.Length;
    }

    /// <summary>Adds what is no reply, nor bound by the limit of one, before a reply that has just begun.</summary>
    internal void Append(ReadOnlySpan<byte> bytes)
    {
        if (_bytes.Length - Length < bytes.Length)
            Enlarge((long)Length + bytes.Length);
        bytes.CopyTo(_bytes.AsSpan(Length));
        Length += bytes.Length;
        ReplyStart = Length;
    }

    /// <summary>
    /// Moves the bytes behind <paramref name="tail"/> to <paramref name="mark"/>: a header that was known last.
    /// </summary>
    internal void MoveTailTo(int mark, int tail)
    {
        var length = Length - tail;
        Span<byte> header = stackalloc byte[MaxHeaderBytes];
        _bytes.AsSpan(tail, length).CopyTo(header);
        Buffer.BlockCopy(_bytes, mark, _bytes, mark + length, tail - mark);
        header[..length].CopyTo(_bytes.AsSpan(mark));
    }

    /// <summary>Within a long reply, makes room for a nested one that is too short to ask the claim itself.</summary>
    /// <exception cref="ReplyTooLongException">The node lacks the memory.</exception>
    internal void ReserveForNested()
    {
        var replyBytes = Length - ReplyStart;
        // Near the limit the nested reply must grow the buffer itself, since that is when the limit is checked.
        var isNearLimit = replyBytes > _maxReplyBytes - RetainedBytes;
        if (replyBytes > RetainedBytes && !isNearLimit && _bytes.Length - Length < RetainedBytes)
            EnlargeIfAdmitted(RetainedBytes, isDirect: false);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Grow(int count)
    {
        var needed = (long)Length + count;
        ThrowIfTooLong(needed - ReplyStart);
        if (needed - ReplyStart > RetainedBytes)
            EnlargeIfAdmitted(count, isDirect: _limitedFrom is null);
        else
            Enlarge(needed);
    }

    private void EnlargeIfAdmitted(int count, bool isDirect)
    {
        var needed = (long)Length + count;
        var size = MeasuredSizeFor(needed, isDirect) ?? SizeFor(needed);
        Claim?.Admit(size, count, isDirect);
        try
        {
            Resize(size);
        }
        catch (OutOfMemoryException)
        {
            // The heap may be full of things that no budget counts. The buffer is intact, so only this reply fails.
            throw new ReplyTooLongException { LackingBytes = size };
        }
    }

    private int SizeFor(long needed) => (int)Math.Min(Math.Max(_bytes.Length * 2L, needed), Array.MaxLength);

    // Each doubling leaves an array on the heap, so a long reply that is known to need several skips them.
    private int? MeasuredSizeFor(long needed, bool isDirect)
    {
        var (leastBytes, doubled) = (ReplyStart + _measured.Bytes, (long)SizeFor(needed));
        if (_measured.ReplyStart != ReplyStart || leastBytes <= Math.Max(doubled, MaxPooledBytes))
            return null;
        while (doubled < leastBytes)
            doubled *= 2;
        var close = (int)Math.Min(leastBytes + (_measured.Bytes / UnmeasuredPart), Array.MaxLength);
        return Claim?.ChooseSize(close, (int)Math.Clamp(doubled, close, Array.MaxLength), isDirect);
    }

    // Earlier replies of the batch stand before this one: at most the output bound and one more reply.
    private void Enlarge(long needed) => Resize(SizeFor(needed));

    private void Resize(int size)
    {
        var isRented = size is > RetainedBytes and <= MaxPooledBytes;
        var grown = isRented ? ArrayPool<byte>.Shared.Rent(size) : GC.AllocateUninitializedArray<byte>(size);
        Written.CopyTo(grown);
        Replace(grown, isRented);
    }

    private void Replace(byte[] bytes, bool isRented)
    {
        if (_isRented)
            ArrayPool<byte>.Shared.Return(_bytes);
        _bytes = bytes;
        _isRented = isRented;
        Claim?.OnResized(bytes.Length > RetainedBytes ? bytes.Length : 0);
    }

    /// <summary>Where a reply stands.</summary>
    internal readonly record struct Place(int ReplyStart, long? LimitedFrom);
}
