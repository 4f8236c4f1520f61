using KvStore.Search.Model;

namespace KvStore.Search.Expressions;

/// <summary>Bounds the time and the memory of one computation on values.</summary>
internal sealed class Allowance(Budget budget, long maxBytes, long usedBytes = 0)
{
    private const int BytesPerStep = 32;

    /// <summary>It tells the node of its growth in steps of this size, because that takes a lock.</summary>
    private const int UnreportedBytes = 64 * 1024;

    private long _reportedBytes = usedBytes;

    public Allowance(Budget budget)
        : this(budget, QueryMemory.ValuesBytes)
    {
    }

    public long Bytes { get; private set; } = usedBytes;

    public void Spend(long steps) => budget.Spend(steps);

    /// <summary>Counts the work of parsing, hashing or comparing a value once, and returns the value.</summary>
    public Value Read(Value value)
    {
        Spend(1 + (value.Bytes / BytesPerStep));
        return value;
    }

    /// <summary>Counts memory, and the work of filling it.</summary>
    public void Allocate(long bytes)
    {
        Bytes += bytes;
        if (Bytes > maxBytes)
            throw new SearchException($"ERR the aggregation needs more than {maxBytes >> 20} MiB; narrow the query");
        Spend(1 + (bytes / BytesPerStep));
        if (Bytes - _reportedBytes <= UnreportedBytes)
            return;
        budget.Memory?.Add(Bytes - _reportedBytes);
        _reportedBytes = Bytes;
    }

    public void Free(long bytes) => Bytes -= bytes;

    /// <summary>Counts the memory of a new value, and returns the value.</summary>
    public Value Keep(Value value)
    {
        Allocate(value.Bytes - Value.InlineBytes);
        return value;
    }
}
