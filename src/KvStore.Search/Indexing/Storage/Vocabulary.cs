using System.Buffers.Binary;
using System.Text;
using KvStore.Search.Indexing.Postings;
using KvStore.Search.Indexing.Tables;
using KvStore.Search.Model;
using KvStore.Search.Text;

namespace KvStore.Search.Indexing.Storage;

/// <summary>
/// The terms of one tag field, or of all text fields, because scores count a word across them. Terms are found by
/// text, pattern and stem, and are removed with their last posting.
/// </summary>
internal sealed class Vocabulary
{
    private readonly BTree _byText;

    // Null unless all terms are stemmed in one language.
    private StemTable? _stems;

    public Vocabulary() => _byText = new(Terms.Names);

    public NameTable Terms { get; } = new();

    public PostingTable Postings { get; } = new();

    public long Bytes => Costs.ObjectBytes + Terms.Bytes + Postings.Bytes + _byText.Bytes + (_stems?.Bytes ?? 0);

    /// <summary>Stems all terms, now and from now on.</summary>
    public void StartStemming(string language)
    {
        if (_stems is not null)
            return;
        _stems = new(Terms, language);
        foreach (var term in All(new()))
            _stems.Add(term, Terms[term]);
    }

    /// <summary>A term that is added must then be posted.</summary>
    public int FindOrAdd(string text)
    {
        var term = Terms.Find(text);
        if (term != NameTable.None)
            return term;
        term = Terms.Add(text);
        _byText.Add(HeadOf(Terms.Names[term]), term);
        _stems?.Add(term, text);
        return term;
    }

    public void Post(int term, Posting change)
    {
        if (Postings.Apply(term, change))
            return;
        _byText.Remove(HeadOf(Terms.Names[term]), term);
        _stems?.Remove(term);
        Terms.Remove(term);
    }

    /// <summary>The matches of a folded pattern, in order.</summary>
    public List<int> Expand(Pattern pattern, Budget budget)
    {
        budget.Spend(Costs.SeekSteps + (pattern.Text.Length / 8));
        if (pattern.Kind == PatternKind.Exact)
            return Terms.Find(pattern.Text) is var term and not NameTable.None ? [term] : [];
        var matcher = new TermMatcher(pattern, budget);
        return Scan(Encoding.Latin1.GetBytes(matcher.Prefix), id => matcher.IsMatch(Terms[id]), budget);
    }

    /// <summary>The words with a stem, except the stem itself, in order.</summary>
    public List<int> Inflections(string stem, Budget budget) => _stems?.Inflections(stem, budget) ?? [];

    public List<int> All(Budget budget) => Scan([], _ => true, budget);

    // The first eight bytes, as a number with the same order. So most comparisons need not load a term.
    private static long HeadOf(ReadOnlySpan<byte> text)
    {
        Span<byte> head = stackalloc byte[sizeof(long)];
        head.Clear();
        text[..Math.Min(text.Length, head.Length)].CopyTo(head);
        return BinaryPrimitives.ReadInt64BigEndian(head) ^ long.MinValue;
    }

    private List<int> Scan(byte[] prefix, Func<int, bool> isMatch, Budget budget)
    {
        List<int> terms = [];
        _byText.Visit(HeadOf(prefix), prefix, (_, term) =>
        {
            budget.Spend(2);
            if (!Terms.Names[term].StartsWith(prefix))
                return false;
            if (isMatch(term))
                terms.Add(term);
            return true;
        });
        return terms;
    }
}
