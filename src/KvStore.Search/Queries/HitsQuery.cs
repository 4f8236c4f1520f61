using KvStore.Protocol.Resp;
using KvStore.Search.Model;

namespace KvStore.Search.Queries;

/// <summary>
/// The hits of FT.SEARCH, which each group sends all at once. The parts of FT.AGGREGATE have the same format.
/// Texts have <see cref="BinaryWriter"/>'s format, and a flag if they are optional.
/// <code>
///   part  total 8, count 4, hits
///   hit   key, score 8, distance 8, sort number 8, optional sort text, count 4, { name, optional value }
/// </code>
/// </summary>
internal sealed class HitsQuery(IRequest request) : IndexQuery<Hits>
{
    private readonly Selection _selection = request.Selection;

    // The hits before the offset that were left out, because no others could come between them.
    private int _skipped;

    public IRequest Request => request;

    public override long TimeoutMs => request.TimeoutMs;

    public override int? NeededFields => _selection.CountNeededFields();

    protected override bool HasCursor => request.HasCursor;

    protected override IEnumerable<Until> Find(IndexView view, bool isPart, List<Hits> results)
    {
        view.Index.Uses++;
        _skipped = HitFinder.SkippedBy(_selection, isPart);
        return new HitFinder(view, _selection with { Offset = _skipped }).Find(results);
    }

    protected override Action<ReplyWriter> Answer(List<Hits> results, Budget budget) =>
        request.Answer(HitFinder.Cut(results, _selection, _skipped, budget), budget);

    protected override void Write(BinaryWriter to, Hits result, Budget budget)
    {
        to.Write(result.Total);
        to.Write(result.Items.Count);
        foreach (var hit in result.Items)
        {
            budget.Spend(HitFinder.SizeOf(hit) / 16);
            to.Write(hit.Key);
            to.Write(hit.Score);
            to.Write(hit.Distance);
            to.Write(hit.SortNumber);
            WriteOptional(to, hit.SortText);
            to.Write(hit.Values.Length);
            foreach (var (name, value) in hit.Values)
            {
                to.Write(name);
                WriteOptional(to, value);
            }
        }
    }

    protected override Hits Read(BinaryReader from)
    {
        var hits = new Hits(from.ReadInt64(), []);
        for (var left = from.ReadInt32(); left > 0; left--)
        {
            hits.Items.Add(new(from.ReadString())
            {
                Score = from.ReadDouble(),
                Distance = from.ReadDouble(),
                SortNumber = from.ReadDouble(),
                SortText = ReadOptional(from),
                Values = [.. ReadValues(from)],
            });
        }

        return hits;
    }

    private static IEnumerable<(string, string?)> ReadValues(BinaryReader from)
    {
        for (var left = from.ReadInt32(); left > 0; left--)
            yield return (from.ReadString(), ReadOptional(from));
    }
}
