using KvStore.Search.Expressions;
using KvStore.Search.Model;

namespace KvStore.Search.Aggregation;

/// <summary>A selection, and the steps that its hits go through.</summary>
internal sealed record Plan(Selection Selection, HitColumns Input, List<Step> Steps)
{
    /// <summary>True if it reads all matches, and a <see cref="Fold"/> can take them page by page.</summary>
    public bool IsScan =>
        Selection is { Offset: 0, Limit: int.MaxValue, Order.Kind: OrderKind.Key } && !Selection.UsesVectors();

    /// <summary>True if its rows are all the documents that pass its filters, in key order.</summary>
    public bool IsInKeyOrder => IsScan && Steps.TrueForAll(static step => step is RowStep);

    /// <summary>Limits a plan that <see cref="IsInKeyOrder"/> to its first keys.</summary>
    public Plan FirstKeys(int count) => Steps is []
        ? this with { Selection = Selection with { Limit = count } }
        : this with { Steps = [.. Steps, new PageStep([], 0, count) { DropsValues = true }] };

    /// <summary>Runs the steps on all hits at once. They must be in the selection's order.</summary>
    public Table Run(Hits hits, Allowance allowance) => Steps.Aggregate(
        new Table(hits.Total, [.. hits.Items.Select(hit => Input.RowOf(hit, allowance))]),
        (table, step) => step.Run(table, allowance));
}
