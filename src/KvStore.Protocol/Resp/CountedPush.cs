namespace KvStore.Protocol.Resp;

/// <summary>A push with a reference count, so that its bytes count once however many queues share it.</summary>
/// <param name="message">The encoded push.</param>
/// <param name="count">Called with each change of its memory, on any thread.</param>
public sealed class CountedPush(byte[] message, Action<long> count)
{
    /// <summary>A place in a queue that grows by doubling. These outweigh a short message with many readers.</summary>
    private const int SlotBytes = 32;

    /// <summary>This object, and the header of the array.</summary>
    private const int ObjectBytes = 64;

    private int _queues;

    /// <summary>The encoded push.</summary>
    public byte[] Message => message;

    internal void Hold() => count(SizeOf(isOnly: Interlocked.Increment(ref _queues) == 1));

    internal void Release() => count(-SizeOf(isOnly: Interlocked.Decrement(ref _queues) == 0));

    private long SizeOf(bool isOnly) => SlotBytes + (isOnly ? ObjectBytes + message.LongLength : 0);
}
