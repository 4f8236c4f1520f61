using KvStore.Search.Indexing;
using KvStore.Search.Model;

namespace KvStore.Bench.Indexes;

internal sealed class OwnIndex : IBenchIndex
{
    private readonly DocumentIndex _index = new(Schema);

    public static IndexSchema Schema { get; } = new("bench", [
        new(0, "text", "text", FieldType.Text),
        new(1, "tag", "tag", FieldType.Tag) { Separator = ',' },
        new(2, "number", "number", FieldType.Numeric) { IsSortable = true },
    ]);

    public void Apply(IEnumerable<Entry> entries)
    {
        foreach (var batch in entries.Select(ToDocument).Chunk(1024))
            _index.Apply(batch);
    }

    public Hits Select(Selection selection) => _index.Select(selection, null, new());

    public void Dispose()
    {
    }

    private static Document ToDocument(Entry entry) => new(entry.Key, entry.Text is null
        ? [default, new(new[] { entry.Tag }), new(new[] { entry.Number })]
        : [new(new[] { entry.Text }), default, default]);
}
