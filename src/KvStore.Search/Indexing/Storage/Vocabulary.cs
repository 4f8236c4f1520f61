using KvStore.Search.Model;
using KvStore.Search.Text;

namespace KvStore.Search.Indexing.Storage;

/// <summary>
/// Terms by id, text, pattern and stem. A term that has lost its last document often gets another, and adding it again
/// would cost more than the rest of an update. So up to half of the terms may be unused, and no query finds those.
/// </summary>
/// <param name="language">Null if terms are not stemmed.</param>
internal sealed class Vocabulary(string? language)
{
    /// <summary>RediSearch's default for MINSTEMLEN.</summary>
    private const int MinStemmedBytes = 4;

    private readonly IdTable<Term> _terms = new();
    private readonly BTree<Spelling> _byText = new();
    private readonly BTree<Spelling> _byStem = new();

    // The ids of the unused terms, oldest first. Some have been used again since.
    private readonly Queue<int> _unused = new();
    private long _termBytes;

    /// <summary>The number of terms that have a document.</summary>
    public int Count { get; private set; }

    public long Bytes =>
        _termBytes + _terms.Bytes + _byText.Bytes + _byStem.Bytes + ((long)_unused.Capacity * sizeof(int));

    public Term this[int id] => _terms[id]!;

    /// <inheritdoc cref="IdTable{T}.Prefetch"/>
    public void Prefetch(ReadOnlySpan<string> texts, Span<Term?> terms) => _terms.Prefetch(texts, terms);

    public Term FindOrAdd(string text)
    {
        if (_terms.Find(text) is { } found)
            return found;
        var stem = language is null || text.Length < MinStemmedBytes ? text : Stemmer.Stem(language, text);
        var term = new Term(_terms.Reserve(), text, stem == text ? null : stem);
        _terms.Add(term);
        _byText.Add(new(text, term.Id));
        if (term.Stem is not null)
            _byStem.Add(new(term.Stem, term.Id));
        _termBytes += term.Bytes;
        return term;
    }

    /// <summary>Adds a document to a term.</summary>
    public void Post(int id, int document)
    {
        var term = this[id];
        Count += term.Documents == 0 ? 1 : 0;
        _termBytes -= term.PostingBytes;
        term.Add(document);
        _termBytes += term.PostingBytes;
    }

    /// <summary>Removes a document from a term. Every term that was added must have been posted.</summary>
    public void Unpost(int id, int document)
    {
        var term = this[id];
        _termBytes -= term.PostingBytes;
        term.Remove(document);
        _termBytes += term.PostingBytes;
        if (term.Documents > 0)
            return;
        Count--;
        if (!term.IsQueued)
            _unused.Enqueue(id);
        term.IsQueued = true;
        while (_terms.Count > 2 * Count)
            RemoveIfUnused(this[_unused.Dequeue()]);
        if (_unused.Count < _unused.Capacity / 8)
            _unused.TrimExcess();
    }

    /// <summary>The matches of a folded pattern, in order.</summary>
    public List<Term> Expand(Pattern pattern, Budget budget)
    {
        budget.Spend(Costs.SeekSteps + (pattern.Text.Length / 8));
        if (pattern.Kind == PatternKind.Exact)
            return _terms.Find(pattern.Text) is { Documents: > 0 } term ? [term] : [];
        var matcher = new TermMatcher(pattern, budget);
        return Scan(
            _byText, matcher.Prefix, text => text.StartsWith(matcher.Prefix, StringComparison.Ordinal),
            matcher.IsMatch, budget);
    }

    /// <summary>The words with a stem, except the stem itself.</summary>
    public List<Term> Inflections(string stem, Budget budget) =>
        Scan(_byStem, stem, text => text == stem, _ => true, budget);

    public List<Term> All(Budget budget) => Scan(_byText, "", _ => true, _ => true, budget);

    private void RemoveIfUnused(Term term)
    {
        term.IsQueued = false;
        if (term.Documents > 0)
            return;
        _terms.Remove(term);
        _byText.Remove(new(term.Text, term.Id));
        if (term.Stem is not null)
            _byStem.Remove(new(term.Stem, term.Id));
        _termBytes -= term.Bytes;
    }

    private List<Term> Scan(
        BTree<Spelling> tree, string from, Func<string, bool> isInRange, Func<string, bool> isMatch, Budget budget)
    {
        List<Term> terms = [];
        tree.Visit(new(from, 0), spelling =>
        {
            budget.Spend(2);
            if (!isInRange(spelling.Text))
                return false;
            if (isMatch(spelling.Text) && this[spelling.Id] is { Documents: > 0 } term)
                terms.Add(term);
            return true;
        });
        return terms;
    }

    /// <summary>Has a copy of its first twelve bytes, so that most comparisons need not load the string.</summary>
    private readonly struct Spelling : IComparable<Spelling>
    {
        private readonly ulong _head;
        private readonly uint _next;

        public Spelling(string text, int id)
        {
            // Each character is one byte of the stored value.
            for (var i = 0; i < sizeof(ulong); i++)
                _head = (_head << 8) | (i < text.Length ? (byte)text[i] : 0u);
            for (var i = sizeof(ulong); i < sizeof(ulong) + sizeof(uint); i++)
                _next = (_next << 8) | (i < text.Length ? (byte)text[i] : 0u);
            (Text, Id) = (text, id);
        }

        public string Text { get; }

        public int Id { get; }

        public int CompareTo(Spelling other) =>
            _head != other._head ? (_head < other._head ? -1 : 1)
            : _next != other._next ? (_next < other._next ? -1 : 1)
            : string.CompareOrdinal(Text, other.Text) is var order and not 0 ? order
            : Id - other.Id;
    }
}
