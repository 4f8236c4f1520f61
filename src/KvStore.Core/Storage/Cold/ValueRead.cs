using System.Buffers;

namespace KvStore.Core.Storage.Cold;

/// <summary>One read of a cold value. It is over once it has its bytes, has failed or is overdue.</summary>
internal sealed class ValueRead(ColdValue value, ulong position) : Wait("disk")
{
    /// <summary>The pool would keep larger buffers for long, and round them up by much.</summary>
    private const int MaxPooledBytes = 1 << 20;

    private byte[]? _buffer;

    public ColdValue Value => value;

    public ulong Position => position;

    /// <summary>When it was asked for, as a timestamp.</summary>
    public long StartedAt { get; init; }

    /// <summary>When it was given to the disk, in running milliseconds; null while it is queued.</summary>
    public long? SubmittedAtMs { get; set; }

    /// <summary>The storage key of the value if it should return to memory; otherwise null.</summary>
    public byte[]? WarmedName { get; set; }

    /// <summary>True once it has the right bytes, and until they are freed.</summary>
    public bool IsLoaded { get; set; }

    /// <summary>The value, or the room for it.</summary>
    public Memory<byte> Bytes => (_buffer ??= Allocate(value.Length)).AsMemory(0, value.Length);

    /// <summary>Reuses the buffer. No span of it may be in use.</summary>
    public void Recycle()
    {
        if (_buffer is { Length: <= MaxPooledBytes })
            ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = null;
    }

    private static byte[] Allocate(int length) =>
        length <= MaxPooledBytes ? ArrayPool<byte>.Shared.Rent(length) : GC.AllocateUninitializedArray<byte>(length);
}
