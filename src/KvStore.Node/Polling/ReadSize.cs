namespace KvStore.Node.Polling;

/// <summary>
/// How much a connection's next read should take, by the length of its requests. A long request that comes in one read
/// is executed where it lies, while it is in the processor's cache. A deep pipeline of short ones gets no more than a
/// block in each round, so that other clients do not wait for it. Used on the connection's loop.
/// </summary>
internal sealed class ReadSize
{
    /// <summary>About the most that a socket's buffer holds.</summary>
    public const int MaxBytes = 2 * 1024 * 1024;

    private long _unfinishedBytes;
    private int _next;

    /// <summary>The connection's code has taken all that was read, in which so many requests have ended.</summary>
    public void Observe(long bytes, int requests)
    {
        _unfinishedBytes += bytes;
        _next = (int)Math.Min(2 * _unfinishedBytes / Math.Max(1, requests), MaxBytes);
        if (requests > 0)
            _unfinishedBytes = 0;
    }

    /// <summary>
    /// The most bytes that the next read should take; 0 for a block. Only once, because what is read while a command
    /// waits stays in memory.
    /// </summary>
    public int Take()
    {
        var bytes = _next > BlockPool.BlockBytes ? _next : 0;
        _next = 0;
        return bytes;
    }
}
