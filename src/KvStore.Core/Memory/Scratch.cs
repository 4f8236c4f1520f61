namespace KvStore.Core.Memory;

/// <summary>
/// Room for decoded names and values. A full block is left to the garbage collector, which keeps it while a span points
/// into it. So a span stays valid until <see cref="Release"/>, however many follow it.
/// </summary>
internal sealed class Scratch
{
    // Enough for the commands of a turn, as a rule, and below the size of large objects.
    private const int BlockBytes = 32 * 1024;

    private byte[] _block = [];
    private long _blockStart;
    private int _used;

    /// <summary>How many bytes were taken so far.</summary>
    public long Mark => _blockStart + _used;

    public Span<byte> Take(int length)
    {
        if (length > _block.Length - _used)
            (_blockStart, _block, _used) = (Mark, GC.AllocateUninitializedArray<byte>(Math.Max(length, BlockBytes)), 0);
        _used += length;
        return _block.AsSpan(_used - length, length);
    }

    /// <summary>Gives back the end of the last span.</summary>
    public void Return(int length) => _used -= length;

    /// <summary>Gives back all that was taken since a <see cref="Mark"/>.</summary>
    public void Release(long mark)
    {
        _used = (int)Math.Max(mark - _blockStart, 0);
        // One large value must not keep its block.
        if (_used == 0 && _block.Length > BlockBytes)
            _block = [];
    }
}
