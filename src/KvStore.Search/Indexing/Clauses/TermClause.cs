using KvStore.Search.Indexing.Postings;
using KvStore.Search.Indexing.Tables;

namespace KvStore.Search.Indexing.Clauses;

/// <summary>The union of some distinct terms, which are numbered from 0. It reads their postings.</summary>
internal abstract class TermClause : Clause
{
    private readonly PostingTable _postings;
    private readonly List<int> _terms;
    private Dictionary<int, int>? _numbers;

    // No cursor has passed a posting from this document on.
    private PostingCursor[]? _cursors;
    private int _unread;

    // The terms with a posting in the window, and the others by their next document. A prefix may have millions.
    private List<int>? _due;
    private PriorityQueue<int, int>? _waiting;

    protected TermClause(Scope scope, PostingTable postings, List<int> terms) : base(scope)
    {
        (_postings, _terms) = (postings, terms);
        foreach (var term in terms)
        {
            Budget.Spend(4);
            Estimate += postings.CountDocuments(term);
        }
    }

    public sealed override long Estimate { get; }

    protected int TermCount => _terms.Count;

    protected virtual bool TakesMax => Scorer.TakesMax;

    public sealed override double? Score(int id) => AddScore(null, id);

    public override double? AddScore(double? sum, int id)
    {
        var cursors = CursorsFor(id, id + 1);
        for (var i = 0; i < cursors.Length; i++)
        {
            Budget.Spend(1 + cursors[i].Seek(id));
            if (cursors[i].Document == id && Read(i, ref cursors[i]) is var score and >= 0)
                sum = Window.Unite(sum ?? 0, score, TakesMax);
        }

        return sum;
    }

    public sealed override int Fill(Window window)
    {
        var cursors = CursorsFor(window.Start, window.End);
        if (cursors.Length == 1)
            return Fill(window, 0, ref cursors[0]);
        var (due, waiting) = (_due ??= [.. Enumerable.Range(0, cursors.Length)], _waiting ??= new());
        while (waiting.TryPeek(out _, out var document) && document < window.End)
            due.Add(waiting.Dequeue());
        due.Sort();
        foreach (var i in due)
        {
            Budget.Spend(4);
            if (Fill(window, i, ref cursors[i]) is var document and not NoMore)
                waiting.Enqueue(i, document);
        }

        due.Clear();
        return waiting.TryPeek(out _, out var next) ? next : NoMore;
    }

    /// <summary>Passes a term's postings for one document. Returns their score, or -1 if they do not match.</summary>
    protected abstract double Read(int number, ref PostingCursor cursor);

    /// <summary>-1 if it is not one of the terms.</summary>
    protected int NumberOf(int term)
    {
        if (_terms.Count <= 8)
            return _terms is [var only] ? (only == term ? 0 : -1) : _terms.IndexOf(term);
        _numbers ??= _terms.Index().ToDictionary(static pair => pair.Item, static pair => pair.Index);
        return _numbers.TryGetValue(term, out var number) ? number : -1;
    }

    private int Fill(Window window, int number, ref PostingCursor cursor)
    {
        var (steps, takesMax) = (cursor.Seek(window.Start), TakesMax);
        for (; cursor.Document is var id && id < window.End; steps++)
        {
            if (Read(number, ref cursor) is var score and >= 0)
                window.Add(id, score, takesMax);
        }

        Budget.Spend(steps);
        return cursor.Document;
    }

    private PostingCursor[] CursorsFor(int start, int end)
    {
        if (_cursors is null || start < _unread)
        {
            Budget.Spend((long)_terms.Count * Costs.SeekSteps / 4);
            _cursors ??= new PostingCursor[_terms.Count];
            for (var i = 0; i < _cursors.Length; i++)
                _cursors[i] = _postings.Open(_terms[i]);
        }

        _unread = end;
        return _cursors;
    }
}
