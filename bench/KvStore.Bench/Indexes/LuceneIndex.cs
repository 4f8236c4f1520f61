using KvStore.Search.Model;
using Lucene.Net.Analysis;
using Lucene.Net.Analysis.Core;
using Lucene.Net.Analysis.Util;
using Lucene.Net.Documents;
using Lucene.Net.Index;
using Lucene.Net.Search;
using Lucene.Net.Search.Similarities;
using Lucene.Net.Store;
using Lucene.Net.Util;
using static Lucene.Net.Documents.Field;
using LuceneQuery = Lucene.Net.Search.Query;
using Query = KvStore.Search.Model.Query;

namespace KvStore.Bench.Indexes;

/// <summary>
/// Lucene.Net in memory, with our separators, stop words and BM25. It does less than ours: it has no stems, cannot
/// sort by text, and does not score the words of a prefix.
/// </summary>
internal sealed class LuceneIndex : IBenchIndex
{
    private const LuceneVersion Version = LuceneVersion.LUCENE_48;

    // The default step of 4 bits would index each number 16 times.
    private static readonly Lucene.Net.Documents.FieldType Number =
        new(DoubleField.TYPE_NOT_STORED) { NumericPrecisionStep = 16 };

    private readonly RAMDirectory _directory = new();
    private readonly IndexWriter _writer;
    private DirectoryReader _reader;

    public LuceneIndex()
    {
        var analyzer = Analyzer.NewAnonymous(static (_, text) =>
        {
            var words = new WordTokenizer(text);
            return new(words, new StopFilter(Version, words, StopAnalyzer.ENGLISH_STOP_WORDS_SET));
        });
        _writer = new(_directory, new(Version, analyzer)
        {
            Similarity = new BM25Similarity(),
            // The default policy treats all segments below 2 MB alike, and would merge them after every few writes.
            MergePolicy = new LogDocMergePolicy { MinMergeDocs = 1 },
            MergeScheduler = new SerialMergeScheduler(),
        });
        _reader = DirectoryReader.Open(_writer, applyAllDeletes: true);
    }

    public void Apply(IEnumerable<Entry> entries)
    {
        foreach (var (key, text, tag, number) in entries)
        {
            IIndexableField[] values = text is not null ? [new TextField("text", text, Store.NO)] :
            [
                new StringField("tag", tag, Store.NO), new DoubleField("number", number, Number),
                new DoubleDocValuesField("number", number),
            ];
            _writer.UpdateDocument(new("key", key), [new StringField("key", key, Store.YES), .. values]);
        }
        using var old = _reader;
        _reader = DirectoryReader.OpenIfChanged(old, _writer, applyAllDeletes: true);
    }

    public Hits Select(Selection selection)
    {
        var searcher = new IndexSearcher(_reader) { Similarity = _writer.Config.Similarity };
        var (query, limit) = (Translate(selection.Query), selection.Limit);
        var top = selection.Order is { Field.Name: var name, IsDescending: var isDescending }
            ? searcher.Search(query, limit, new Sort(new SortField(name, SortFieldType.DOUBLE, isDescending)))
            : searcher.Search(query, limit);
        return new(top.TotalHits, [.. top.ScoreDocs.Select(hit => new Hit(searcher.Doc(hit.Doc).Get("key")))]);
    }

    public void Dispose() => IOUtils.Dispose(_reader, _writer, _directory);

    private static LuceneQuery Translate(Query query) => query switch
    {
        Query.All => new MatchAllDocsQuery(),
        Query.And all => Join(all.Parts, Occur.MUST),
        Query.Or any => Join(any.Parts, Occur.SHOULD),
        Query.Word { Pattern.Kind: PatternKind.Prefix } word => new PrefixQuery(TermOf(word)),
        Query.Word word => new TermQuery(TermOf(word)),
        Query.Phrase { Words: [var first, var second] } => new PhraseQuery { TermOf(first), TermOf(second) },
        Query.Tag tag => new TermQuery(new("tag", tag.Pattern.Text)),
        Query.Range range =>
            NumericRangeQuery.NewDoubleRange("number", Number.NumericPrecisionStep, range.Min, range.Max, true, true),
        _ => throw new ArgumentOutOfRangeException(nameof(query)),
    };

    private static Term TermOf(Query.Word word) => new("text", word.Pattern.Text);

    private static BooleanQuery Join(IEnumerable<Query> parts, Occur occur)
    {
        var joined = new BooleanQuery();
        foreach (var part in parts)
            joined.Add(Translate(part), occur);
        return joined;
    }

    private sealed class WordTokenizer(TextReader text) : CharTokenizer(Version, text)
    {
        protected override bool IsTokenChar(int c) => c is '_' or > 127 || char.IsAsciiLetterOrDigit((char)c);

        protected override int Normalize(int c) => char.ToLowerInvariant((char)c);
    }
}
