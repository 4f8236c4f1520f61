using KvStore.Search.Model;
using KvStore.Search.Text;

namespace KvStore.Search.Indexing.Storage;

/// <summary>A word or a tag.</summary>
internal sealed class Term(int id, string text, string? stem)
{
    private const int ObjectBytes = 40;

    public int Id => id;

    public string Text => text;

    /// <summary>Null unless it differs from the text.</summary>
    public string? Stem => stem;

    /// <summary>The number of documents that contain it.</summary>
    public int Documents { get; set; }

    public long Bytes => ObjectBytes + Costs.StringBytes(text) + Costs.StringBytes(stem);
}

/// <summary>Terms by id, text, pattern and stem.</summary>
/// <param name="language">Null if terms are not stemmed.</param>
internal sealed class Vocabulary(string? language)
{
    /// <summary>RediSearch's default for MINSTEMLEN.</summary>
    private const int MinStemmedBytes = 4;

    private readonly IdTable<Term> _terms = new();
    private readonly BTree<Spelling> _byText = new();
    private readonly BTree<Spelling> _byStem = new();
    private long _termBytes;

    public int Count => _terms.Count;

    public long Bytes => _termBytes + _terms.Bytes + _byText.Bytes + _byStem.Bytes;

    public Term this[int id] => _terms[id]!;

    public Term FindOrAdd(string text)
    {
        if (_terms.Find(text) is { } found)
            return found;
        var stem = language is null || text.Length < MinStemmedBytes ? text : Stemmer.Stem(language, text);
        var term = new Term(_terms.Reserve(), text, stem == text ? null : stem);
        _terms.Add(term.Id, text, term);
        _byText.Add(new(text, term.Id));
        if (term.Stem is not null)
            _byStem.Add(new(term.Stem, term.Id));
        _termBytes += term.Bytes;
        return term;
    }

    public void Remove(Term term)
    {
        _terms.Remove(term.Id, term.Text);
        _byText.Remove(new(term.Text, term.Id));
        if (term.Stem is not null)
            _byStem.Remove(new(term.Stem, term.Id));
        _termBytes -= term.Bytes;
    }

    /// <summary>The matches of a folded pattern, in order.</summary>
    public List<Term> Expand(Pattern pattern, Budget budget)
    {
        budget.Spend(Costs.SeekSteps + (pattern.Text.Length / 8));
        if (pattern.Kind == PatternKind.Exact)
            return _terms.Find(pattern.Text) is { } term ? [term] : [];
        var matcher = new TermMatcher(pattern, budget);
        return Scan(
            _byText, matcher.Prefix, text => text.StartsWith(matcher.Prefix, StringComparison.Ordinal),
            matcher.IsMatch, budget);
    }

    /// <summary>The words with a stem, except the stem itself.</summary>
    public List<Term> Inflections(string stem, Budget budget) =>
        Scan(_byStem, stem, text => text == stem, _ => true, budget);

    public List<Term> All(Budget budget) => Scan(_byText, "", _ => true, _ => true, budget);

    private List<Term> Scan(
        BTree<Spelling> tree, string from, Func<string, bool> isInRange, Func<string, bool> isMatch, Budget budget)
    {
        List<Term> terms = [];
        tree.Visit(new(from, 0), spelling =>
        {
            budget.Spend(2);
            if (!isInRange(spelling.Text))
                return false;
            if (isMatch(spelling.Text))
                terms.Add(this[spelling.Id]);
            return true;
        });
        return terms;
    }

    private readonly record struct Spelling(string Text, int Id) : IComparable<Spelling>
    {
        public int CompareTo(Spelling other) =>
            string.CompareOrdinal(Text, other.Text) is var order and not 0 ? order : Id - other.Id;
    }
}
