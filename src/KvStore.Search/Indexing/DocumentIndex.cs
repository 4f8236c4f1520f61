using KvStore.Search.Indexing.Postings;
using KvStore.Search.Indexing.Storage;
using KvStore.Search.Indexing.Tables;
using KvStore.Search.Model;
using KvStore.Search.Vectors;

namespace KvStore.Search.Indexing;

// Keys and terms have small ids, and no objects. All structures are updated in place, and shrink as documents go.
//
//   Column         bytes by id: keys, terms, and each field's numbers, term sequences and sort texts
//   PostingTable   each term's documents, fields and frequencies, in sorted blocks of fixed-width integers
//   BTree          documents by number and then by key, and terms by text and by stem
//   VectorIndex    a field's vectors, with an HNSW graph that only narrows the candidates of an exact scan
//
// A query moves a Window of ids over the index, and skips ranges without candidates. A union adds each word's postings
// to the window's scores. An intersection lists its most selective clause, and tests the others. Phrases are tested
// against the term sequence, so postings need no positions. A first page by a number is read from the tree, unless the
// matches must be counted or are too few.
//
// A batch only queues its new and removed vectors for the field's Linker, which GraphUpkeep runs in the background.
// Queries scan the unlinked vectors, so their answers are complete at any time. GraphPacing slows the writers that
// leave too many unlinked. A small index or a selective filter skips the graph, and equal vectors share a node.
//
// Directory.Packages.props says why neither Lucene.Net's index nor USearch is used.

/// <summary>
/// The searchable form of a set of documents. Any number of queries may run at once, but <see cref="Apply"/> runs
/// alone. The figures are those after the last Apply, and may be read at any time.
/// </summary>
internal sealed class DocumentIndex(IndexSchema schema)
{
    private readonly Corpus _corpus = new(schema);

    /// <summary>Another index, whose statistics BM25 uses if it is larger, so that their scores compare.</summary>
    public DocumentIndex? Statistics { get; init; }

    public long Count { get; private set; }

    /// <summary>The number of distinct words in text fields.</summary>
    public long Terms { get; private set; }

    /// <summary>All memory, including <see cref="VectorBytes"/>.</summary>
    public long Bytes { get; private set; }

    public long VectorBytes { get; private set; }

    /// <summary>The most that <see cref="Extend"/> costs: the first stemmed field stems all words.</summary>
    public long StepsToExtend => Count + (Terms * Costs.StemSteps);

    /// <summary>The index of each vector field, in the schema's order.</summary>
    public IEnumerable<VectorIndex> Vectors => _corpus.Vectors;

    /// <summary>
    /// Appends the new fields of a schema that begins with the current ones. It runs alone. A document has no value in
    /// them, and does not count as missing them, until it is applied again.
    /// </summary>
    public void Extend(IndexSchema extended)
    {
        _corpus.Extend(extended);
        (Bytes, VectorBytes) = _corpus.CountBytes();
    }

    public bool Contains(string key) => _corpus.Keys.Find(key) != NameTable.None;

    /// <summary>Adds or replaces each document, or removes it if it has no fields.</summary>
    public void Apply(ReadOnlySpan<Document> documents)
    {
        for (var i = 0; i < documents.Length; i++)
        {
            if (i % Corpus.MaxAhead == 0)
                _corpus.Prefetch(documents[i..Math.Min(i + Corpus.MaxAhead, documents.Length)]);
            var document = documents[i];
            if (document.Fields is null)
                _corpus.Remove(document.Key);
            else
                _corpus.Set(document.Key, document.Fields, document.Score, document.Language);
        }

        (Count, Terms) = (_corpus.Keys.Count, _corpus.Words.Terms.Count);
        (Bytes, VectorBytes) = _corpus.CountBytes();
    }

    /// <summary>
    /// The hits from the first to the selection's limit, without values. An invisible key is not returned or counted,
    /// and takes no place among the nearest, but it is part of the statistics of BM25.
    /// </summary>
    public Hits Select(Selection selection, Func<string, bool>? isVisible, Budget budget) =>
        Begin(selection, isVisible, budget).Run();

    /// <summary>
    /// Up to <paramref name="count"/> matches in the order of their ids, from the id <paramref name="from"/> on.
    /// <c>Next</c> is where the next page begins, or null at the end. Work and bytes are bounded, so any page may be
    /// short or empty. The selection's offset and limit are ignored, and it must have no KNN clause.
    /// </summary>
    public (List<Hit> Hits, int? Next) Page(
        Selection selection, int from, int count, Func<string, bool>? isVisible, Budget budget) =>
        Begin(selection, isVisible, budget).Page(from, count);

    /// <summary>The distinct tags of the visible documents, in order.</summary>
    public List<string> TagValues(Field field, Func<string, bool>? isVisible, Budget budget)
    {
        var tags = _corpus.TermsOf(field).Vocabulary;
        var shown = tags.All(budget).Where(tag => isVisible is null || IsShown(tag));
        return [.. shown.Select(tag => tags.Terms.Decode(tag, budget))];

        bool IsShown(int tag)
        {
            for (var cursor = tags.Postings.Open(tag); cursor.Document != PostingCursor.End; cursor.Advance())
            {
                budget.Spend(1 + Costs.VisibilitySteps);
                if (isVisible!(_corpus.Keys.Decode(cursor.Document, budget)))
                    return true;
            }

            return false;
        }
    }

    private Selector Begin(Selection selection, Func<string, bool>? isVisible, Budget budget) =>
        new(_corpus, (Statistics?.Count > Count ? Statistics : this)._corpus, selection, isVisible, budget);
}
