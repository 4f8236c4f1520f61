using KvStore.Search.Model;

namespace KvStore.Search.Indexing.Storage;

/// <summary>
/// A word or a tag, with the ids of its documents. Most terms are rare, so the first id is a field, the next ones are
/// in an unsorted array, and only a common term has a tree.
/// </summary>
internal sealed class Term(int id, string text, string? stem) : Named(id, text)
{
    /// <summary>Up to this many ids, a linear search is as fast as a tree.</summary>
    private const int MaxListed = 128;

    private const int ObjectBytes = 64;
    private const int TreeBytes = 32;

    // Without a tree, the ids are this one and Documents - 1 others.
    private int _first;
    private int[] _others = [];
    private BTree<int>? _tree;

    public string Text => Name;

    /// <summary>Null unless it differs from the text.</summary>
    public string? Stem => stem;

    /// <summary>The number of documents that contain it.</summary>
    public int Documents { get; private set; }

    /// <summary>True while it is in its vocabulary's queue of unused terms.</summary>
    public bool IsQueued { get; set; }

    /// <summary>Its memory without <see cref="PostingBytes"/>.</summary>
    public long Bytes => ObjectBytes + Costs.StringBytes(Text) + Costs.StringBytes(stem);

    public long PostingBytes => _tree is not null ? TreeBytes + _tree.Bytes
        : Documents > 1 ? Costs.ArrayBytes(_others.Length * sizeof(int))
        : 0;

    private Span<int> Others => _others.AsSpan(0, Documents - 1);

    /// <summary>Adds a document that it does not have.</summary>
    public void Add(int document)
    {
        if (_tree is null && Documents > MaxListed)
            MoveToTree();
        if (_tree is not null)
        {
            _tree.Add(document);
        }
        else if (Documents == 0)
        {
            _first = document;
        }
        else
        {
            if (Documents > _others.Length)
                Array.Resize(ref _others, 2 * Documents);
            _others[Documents - 1] = document;
        }

        Documents++;
    }

    /// <summary>Removes a document that it has.</summary>
    public void Remove(int document)
    {
        if (_tree is not null)
            _tree.Remove(document);
        else if (Documents > 1)
            (document == _first ? ref _first : ref Others[Others.IndexOf(document)]) = Others[^1];
        Documents--;
        if (_tree is not null && Documents < MaxListed / 2)
            MoveToArray();
        else if (_tree is null && Documents > 0 && Others.Length < _others.Length / 4)
            _others = Others.ToArray();
    }

    /// <summary>Visits its documents in any order, until one satisfies the condition.</summary>
    public bool Any(Func<int, bool> condition, Budget budget)
    {
        budget.Spend(Costs.SeekSteps);
        var isFound = false;
        bool Visit(int document)
        {
            budget.Spend();
            return !(isFound = condition(document));
        }

        _tree?.Visit(0, Visit);
        for (var i = 0; _tree is null && i < Documents && !isFound; i++)
            Visit(i == 0 ? _first : _others[i - 1]);
        return isFound;
    }

    public void Collect(List<int> ids, Budget budget) => Any(document =>
    {
        ids.Add(document);
        return false;
    }, budget);

    private void MoveToTree()
    {
        _tree = new();
        _tree.Add(_first);
        foreach (var document in Others)
            _tree.Add(document);
        _others = [];
    }

    private void MoveToArray()
    {
        var ids = new List<int>(Documents);
        Collect(ids, new());
        (_first, _others, _tree) = (ids[0], [.. ids.Skip(1)], null);
    }
}
