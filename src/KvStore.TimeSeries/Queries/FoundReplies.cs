using KvStore.Commands.Execution.Slices;
using KvStore.Protocol.Resp;
using KvStore.TimeSeries.Storage;

namespace KvStore.TimeSeries.Queries;

/// <summary>Writes the reply to a query by labels, and reduces its groups, in steps.</summary>
internal sealed class FoundReplies(LabelQuery query, SteppedRead read)
{
    private const int CellsPerStep = 256;

    private bool IsResp3 => read.Reply.Format == ReplyFormat.Resp3;

    /// <summary>Writes series that are in the order of their keys.</summary>
    public IEnumerable<Step> Write(IEnumerable<Found> all)
    {
        read.Shape = query.WantsKeysOnly ? ReplyShape.Set : IsResp3 ? ReplyShape.Map : ReplyShape.Array;
        var steps = query.GroupBy is { } label
            ? all.GroupBy(found => found.Labels.ValueOf(label)!, StringComparer.Ordinal)
                .OrderBy(static group => group.Key, StringComparer.Ordinal)
                .SelectMany(group => WriteGroup(label, group.Key, [.. group]))
            : all.SelectMany(WriteSeries);
        foreach (var step in steps)
            yield return step;
    }

    private IEnumerable<Step> WriteSeries(Found found)
    {
        read.Count++;
        if (query.WantsKeysOnly)
        {
            read.Reply.Bytes(found.Key);
            return read.Count % CellsPerStep == 0 ? [default] : [];
        }
        read.Reply.Entry(found.Key, parts: query.Range is not null && IsResp3 ? 3 : 2);
        read.Reply.Pairs(query.Shown(found.Labels));
        if (query.Range is null)
        {
            read.Reply.Row(found.Cells.Count > 0 ? found.Cells[0] : Sample.None);
            return [default];
        }
        Describe("aggregators", Array.ConvertAll(query.Range.Aggregators, Aggregators.NameOf));
        return WriteRows(found.Cells, query.Range.Width);
    }

    // A merge of sorted lists. Equal times are taken in the order of the keys, so that sums always round alike.
    private IEnumerable<Step> WriteGroup(string label, string value, List<Found> sources)
    {
        var (range, cells, summary) = (query.Range!, new CellList(), default(Summary));
        var (heads, sign) = (new PriorityQueue<int, (long Time, int Source)>(), range.IsReverse ? -1 : 1);
        for (var source = 0; source < sources.Count; source++)
            Enqueue(source, 0);
        for (var taken = 1; cells.Count < range.MaxRows && heads.TryDequeue(out var at, out var head); taken++)
        {
            var cell = sources[head.Source].Cells[at];
            summary.Add(cell with { Time = 0 });
            Enqueue(head.Source, at + 1);
            if (!heads.TryPeek(out _, out var next) || next.Time != head.Time)
            {
                var isUnknown = query.Reducer == Aggregator.Sum && summary.Numbers == 0;
                cells.Add(cell with { Value = isUnknown ? double.NaN : summary.ValueOf(query.Reducer) });
                read.Hold(CellList.CellBytes);
                summary = default;
            }
            if (taken % CellsPerStep == 0)
                yield return default;
        }
        var (reducer, keys) = (Aggregators.NameOf(query.Reducer), sources.ConvertAll(static found => found.Key));
        Labels labels = [(label, value)];
        if (!IsResp3 || !query.WantsAllLabels)
            labels.AddRange(("__reducer__", reducer), ("__source__", string.Join(',', keys)));
        read.Count++;
        read.Reply.Entry($"{label}={value}", parts: IsResp3 ? 4 : 2);
        read.Reply.Pairs(query.Shown(labels));
        Describe("reducers", [reducer]);
        Describe("sources", keys);
        foreach (var step in WriteRows(cells, width: 1))
            yield return step;
        read.Release(cells.SizeBytes);

        void Enqueue(int source, int index)
        {
            if (index < sources[source].Cells.Count)
                heads.Enqueue(index, (sign * sources[source].Cells[index].Time, source));
        }
    }

    private IEnumerable<Step> WriteRows(CellList cells, int width)
    {
        read.Reply.Array(cells.Count / width);
        for (var i = 0; i < cells.Count; i++)
        {
            read.Reply.Cell(cells[i], i % width, width);
            if ((i + 1) % (CellsPerStep * width) == 0)
                yield return default;
        }
        yield return default;
    }

    private void Describe(string name, IReadOnlyCollection<string> values)
    {
        if (!IsResp3)
            return;
        read.Reply.Map(1);
        read.Reply.Bytes(name);
        read.Reply.Array(values.Count);
        foreach (var value in values)
            read.Reply.Bytes(value);
    }
}
