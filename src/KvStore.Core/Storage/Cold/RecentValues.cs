namespace KvStore.Core.Storage.Cold;

/// <summary>The cold values that were read last, first in first out, until their commands and walks use them.</summary>
internal sealed class RecentValues
{
    /// <summary>Beyond this the oldest are dropped, but never the latest.</summary>
    public const int MaxBytes = 16 << 20;

    /// <summary>Tiny values must not make the table large.</summary>
    private const int OverheadBytes = 256;

    private readonly Dictionary<ulong, ValueRead> _byPosition = [];
    private readonly Queue<ValueRead> _order = new();

    // A span of these may be in use until the turn ends. Those beyond the bound are left to the garbage collector.
    private readonly List<ValueRead> _dropped = [];
    private long _bytes;
    private long _droppedBytes;

    public ValueRead? Find(ulong position) => _byPosition.GetValueOrDefault(position);

    public void Add(ValueRead read)
    {
        if (!_byPosition.TryAdd(read.Position, read))
            return;
        read.IsLoaded = true;
        _bytes += SizeOf(read);
        while (_bytes > MaxBytes && _order.Count > 0)
            DropOldest();
        _order.Enqueue(read);
    }

    /// <summary>Hides the value that was read at a position. Its buffer leaves in its turn.</summary>
    public void Forget(ulong position)
    {
        if (_byPosition.Remove(position, out var read))
            read.IsLoaded = false;
    }

    /// <summary>Drops those that were asked for before a timestamp.</summary>
    public void DropBefore(long timestamp)
    {
        while (_order.TryPeek(out var oldest) && oldest.StartedAt < timestamp)
            DropOldest();
    }

    /// <summary>Reuses the buffers of the dropped values.</summary>
    public void BeginTurn()
    {
        foreach (var read in _dropped)
            read.Recycle();
        _dropped.Clear();
        _droppedBytes = 0;
    }

    private static long SizeOf(ValueRead read) => (long)read.Value.Length + OverheadBytes;

    private void DropOldest()
    {
        var read = _order.Dequeue();
        _byPosition.Remove(read.Position);
        read.IsLoaded = false;
        _bytes -= SizeOf(read);
        _droppedBytes += SizeOf(read);
        if (_droppedBytes <= MaxBytes)
            _dropped.Add(read);
    }
}
