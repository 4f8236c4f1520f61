namespace KvStore.Search.Model;

/// <summary>The memory that the running queries of a node share. Any thread.</summary>
internal sealed class QueryMemory
{
    /// <summary>The groups and rows that queries keep, with their loaded values: a few million rows.</summary>
    public const long RowsBytes = 512 << 20;

    /// <summary>The values of one computation. Nested calls of format() could otherwise fill any memory.</summary>
    public const long ValuesBytes = 256 << 20;

    /// <summary>Each query may keep this much in any case, so that a large one does not fail the small ones.</summary>
    private const long FreeBytes = 256 * 1024;

    private readonly Lock _gate = new();
    private long _usedBytes;

    /// <summary>
    /// The limit of all cursors, and of one value of an index's filter. They belong to no running query, so they must
    /// fit even if the data is at its ceiling.
    /// </summary>
    public static long FixedBytes { get; } =
        Math.Min(ValuesBytes, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 8);

    /// <summary>The most that all queries may hold. The store sets it from the node's free memory.</summary>
    public long LimitBytes
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, Math.Min(value, RowsBytes));
    } = RowsBytes;

    public long UsedBytes => Volatile.Read(ref _usedBytes);

    /// <summary>The part of one query, until it is closed.</summary>
    public sealed class Share(QueryMemory all)
    {
        private bool _isClosed;

        public long Bytes { get; private set; }

        /// <summary>The memory that the other queries leave.</summary>
        public long MaxBytes => all.LimitBytes - all.UsedBytes + Bytes;

        /// <summary>Counts memory that the query takes, or frees.</summary>
        /// <exception cref="SearchException">The node has no room for it.</exception>
        public void Add(long bytes)
        {
            lock (all._gate)
            {
                if (_isClosed)
                    return;
                if (bytes > 0 && Bytes + bytes > Math.Max(FreeBytes, MaxBytes))
                {
                    // At once, or the others would fail too before the store has ended this one.
                    Add(-Bytes);
                    throw new SearchException($"ERR the results of running queries exceed {all.LimitBytes} bytes, "
                        + "which is all that the node has memory for; narrow the query, or load fewer values");
                }
                Bytes += bytes;
                Volatile.Write(ref all._usedBytes, all._usedBytes + bytes);
            }
        }

        /// <summary>Gives all back. A job that has yet to notice the end of its query counts no more.</summary>
        public void Close()
        {
            lock (all._gate)
            {
                Add(-Bytes);
                _isClosed = true;
            }
        }
    }
}
