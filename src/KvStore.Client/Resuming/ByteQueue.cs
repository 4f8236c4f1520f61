using System.Buffers;

namespace KvStore.Client;

/// <summary>Bytes that are added at the end and taken from the start. It holds no memory while it is empty.</summary>
internal sealed class ByteQueue : IBufferWriter<byte>
{
    private const int LeastBytes = 4096;

    private byte[] _bytes = [];
    private int _start;

    public int Length { get; private set; }

    /// <summary>Valid until the next call that asks for room, or <see cref="Release"/>.</summary>
    public ReadOnlyMemory<byte> Memory => _bytes.AsMemory(_start, Length);

    public ReadOnlySpan<byte> Span => _bytes.AsSpan(_start, Length);

    public void Advance(int count) => Length += count;

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        var needed = (long)Length + Math.Max(sizeHint, 1);
        if (Length == 0)
            _start = 0;
        if (_start + needed <= _bytes.Length)
            return _bytes.AsMemory(_start + Length);
        // Moving the bytes pays only if it frees as many.
        var size = (int)Math.Clamp(needed + Length, LeastBytes, Array.MaxLength);
        var bytes = size <= _bytes.Length ? _bytes : ArrayPool<byte>.Shared.Rent(size);
        Span.CopyTo(bytes);
        if (bytes != _bytes)
            ArrayPool<byte>.Shared.Return(_bytes);
        (_bytes, _start) = (bytes, 0);
        return _bytes.AsMemory(Length);
    }

    public void Drop(int count) => (_start, Length) = (_start + count, Length - count);

    /// <summary>Gives its array back if it is empty, and longer than so many bytes.</summary>
    public void Release(int aboveBytes = 0)
    {
        if (Length > 0 || _bytes.Length <= aboveBytes)
            return;
        ArrayPool<byte>.Shared.Return(_bytes);
        (_bytes, _start) = ([], 0);
    }
}
