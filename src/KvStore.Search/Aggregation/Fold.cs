using KvStore.Search.Expressions;
using KvStore.Search.Model;

namespace KvStore.Search.Aggregation;

/// <summary>
/// Runs a plan on hits that arrive in pages, in any order. Each row streams up to the first GROUPBY, SORTBY or LIMIT,
/// which alone keeps anything. Used by one thread at a time, and not after an exception.
/// </summary>
internal sealed class Fold : IPageSink<Table>
{
    private readonly Plan _plan;
    private readonly RowStep[] _streaming;
    private readonly ICollector _collector;
    private long _rows;

    public Fold(Plan plan)
    {
        _plan = plan;
        _streaming = [.. plan.Steps.TakeWhile(static step => step is RowStep).Cast<RowStep>()];
        _collector = ((BlockingStep?)plan.Steps.ElementAtOrDefault(_streaming.Length) ?? PageStep.All).Begin();
    }

    public long Bytes { get; private set; }

    public void Add(List<Hit> hits, Budget budget)
    {
        var (kept, temporary) = (new Allowance(budget, QueryMemory.RowsBytes, Bytes), new Allowance(budget));
        foreach (var hit in hits)
        {
            temporary.Free(temporary.Bytes);
            var row = _plan.Input.RowOf(hit, temporary);
            if (!Pass(row, temporary))
                continue;
            _rows++;
            _collector.Add(row, hit.Key, kept);
        }
        Bytes = kept.Bytes;
    }

    public Table Finish(Budget budget)
    {
        var allowance = new Allowance(budget, QueryMemory.RowsBytes, Bytes);
        return _plan.Steps.Skip(_streaming.Length + 1)
            .Aggregate(_collector.Finish(_rows, allowance), (table, step) => step.Run(table, allowance));
    }

    private bool Pass(Row row, Allowance allowance)
    {
        foreach (var step in _streaming)
        {
            if (!step.Pass(row, allowance))
                return false;
        }
        return true;
    }
}
