using KvStore.Search.Expressions;
using KvStore.Search.Model;

namespace KvStore.Search.Aggregation;

/// <summary>The rows between two steps of a pipeline.</summary>
/// <param name="Total">The count in the reply, which includes the rows that LIMIT has cut.</param>
/// <param name="Rows">Owned by the pipeline, so a step may change them.</param>
internal sealed record Table(long Total, List<Row> Rows);

/// <summary>A document or a group.</summary>
/// <param name="Values">The values by column.</param>
/// <param name="Others">The values of <c>LOAD *</c> that have no column.</param>
internal readonly record struct Row(Value[] Values, (string Name, string? Value)[] Others)
{
    public const int InlineBytes = 16;

    /// <summary>The document's key; null for a group.</summary>
    public string? Key { get; private init; }

    public (double Score, double Distance) Measures { get; private init; }

    /// <summary>The memory that it keeps, with its values.</summary>
    public long Bytes => InlineBytes + ((Value)Values).Bytes
        + Others.Sum(static other => ((Value)other.Name).Bytes + ((Value)other.Value).Bytes);

    public static Row Create(Columns columns, Allowance allowance)
    {
        allowance.Allocate(InlineBytes + Value.HeaderBytes + (columns.Count * Value.InlineBytes));
        return new(new Value[columns.Count], []);
    }

    public Row Of(Hit hit) => this with { Key = hit.Key, Measures = (hit.Score, hit.Distance) };
}
