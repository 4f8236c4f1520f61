namespace KvStore.Node.Gateway;

/// <summary>
/// How much a connection's next read should take, by the length of its requests. A long request that comes in one read
/// is executed where it lies, while it is in the processor's cache. A deep pipeline of short ones gets no more than a
/// block in each round, so that other clients do not wait for it. It is only a hint, and so needs no lock.
/// </summary>
internal sealed class ReadSize
{
    /// <summary>Holds a client's whole pipeline as a rule: a request that lies in two reads costs a copy.</summary>
    public const int BlockBytes = 16 * 1024;

    /// <summary>About the most that a socket's buffer holds.</summary>
    public const int MaxBytes = 2 * 1024 * 1024;

    private long _unfinishedBytes;
    private int _next;

    /// <summary>So many bytes were taken in, and so many requests have ended in them.</summary>
    public void Observe(long bytes, int requests)
    {
        _unfinishedBytes += bytes;
        _next = (int)Math.Min(2 * _unfinishedBytes / Math.Max(1, requests), MaxBytes);
        if (requests > 0)
            _unfinishedBytes = 0;
    }

    /// <summary>
    /// The size of the next read. It exceeds a block only once, because what is read while a command waits stays in
    /// memory.
    /// </summary>
    public int Take()
    {
        var bytes = Math.Max(_next, BlockBytes);
        _next = 0;
        return bytes;
    }
}
