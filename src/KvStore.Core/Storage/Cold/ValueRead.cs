using System.Buffers;

namespace KvStore.Core.Storage.Cold;

/// <summary>One read of a cold value. It is over once it has its bytes or has failed.</summary>
internal sealed class ValueRead(ColdValue value, ulong position) : Wait("disk")
{
    /// <summary>The pool would keep larger buffers for long, and round them up by much.</summary>
    private const int MaxPooledBytes = 1 << 20;

    private byte[]? _buffer;

    public ColdValue Value => value;

    public ulong Position => position;

    /// <summary>When it was asked for, as a timestamp.</summary>
    public long StartedAt { get; init; }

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

/// <summary>A cold value whose last read has failed. Commands wait for it while a peer may still supply it.</summary>
/// <param name="name">Its storage key.</param>
/// <param name="cause">What went wrong.</param>
internal sealed class DamagedValue(byte[] name, string cause) : Wait("disk")
{
    public byte[] Name => name;

    /// <summary>When the peers were first asked for it, in elapsed milliseconds.</summary>
    public long? SinceMs { get; set; }

    /// <summary>When it is due to be asked for again.</summary>
    public long RetryAtMs { get; set; }

    public UnreadableValueException Error => new(name, cause);
}
