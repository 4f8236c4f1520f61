using KvStore.Search.Model;

namespace KvStore.Search.Expressions;

/// <summary>Bounds the time and the memory of one computation on values. Freed memory is not credited.</summary>
internal sealed class Allowance(Budget budget, long maxBytes = Allowance.MaxBytes)
{
    /// <summary>Enough to group a million rows. Nested calls of format() could otherwise fill any memory.</summary>
    public const long MaxBytes = 256 << 20;

    private const int BytesPerStep = 32;

    private long _bytes;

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
        _bytes += bytes;
        if (_bytes > maxBytes)
            throw new SearchException($"ERR the aggregation needs more than {maxBytes >> 20} MiB; narrow the query");
        Spend(1 + (bytes / BytesPerStep));
    }

    /// <summary>Counts the memory of a new value, and returns the value.</summary>
    public Value Keep(Value value)
    {
        Allocate(value.Bytes - Value.InlineBytes);
        return value;
    }
}
