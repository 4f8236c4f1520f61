using System.Text;
using KvStore.Protocol.Resp;
using KvStore.Search.Model;

namespace KvStore.Search.Queries;

/// <summary>FT.TAGVALS. A part is a count, and that many tags.</summary>
internal sealed class TagQuery(IndexSchema schema, string name) : IndexQuery<List<string>>
{
    private const int StepsPerTag = 20;

    private readonly Field _field = schema.Find(name) switch
    {
        null => throw new SearchException("ERR No such field"),
        { Type: FieldType.Tag } field => field,
        _ => throw new SearchException("ERR Not a tag field"),
    };

    public override int? NeededFields => _field.Ordinal + 1;

    protected override IEnumerable<Until> Find(IndexView view, bool isPart, List<List<string>> results) =>
        view.Ask((documents, isVisible, budget) => documents.TagValues(_field, isVisible, budget), results);

    protected override Action<ReplyWriter> Answer(List<List<string>> results, Budget budget)
    {
        budget.Spend(results.Sum(static tags => (long)tags.Count * StepsPerTag));
        var all = results.SelectMany(static tags => tags).Distinct(StringComparer.Ordinal)
            .Order(StringComparer.Ordinal).Select(Encoding.Latin1.GetBytes).ToList();
        return reply =>
        {
            reply.Set(all.Count);
            all.ForEach(tag => reply.Bulk(tag));
        };
    }

    protected override void Write(BinaryWriter to, List<string> result, Budget budget)
    {
        budget.Spend((long)result.Count * StepsPerTag);
        to.Write(result.Count);
        result.ForEach(to.Write);
    }

    protected override List<string> Read(BinaryReader from)
    {
        var tags = new List<string>();
        for (var left = from.ReadInt32(); left > 0; left--)
            tags.Add(from.ReadString());
        return tags;
    }
}
