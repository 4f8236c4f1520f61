using KvStore.Search.Model;

namespace KvStore.Search.Indexing;

/// <summary>Counts hits, and keeps the first few of an order.</summary>
internal sealed class TopHits(Order order, int limit, Budget budget) : IComparer<Hit>
{
    private const int ComparedBytesPerStep = 128;

    private readonly List<Hit> _hits = [];

    // Replaces the list once the limit is exceeded. Its root is the last of the kept hits.
    private PriorityQueue<bool, Hit>? _heap;
    private long _total;
    private Hit _last;

    /// <summary>True once a hit has been dropped for the kept ones.</summary>
    public bool IsFull { get; private set; }

    /// <summary>The last of the kept hits, if it is full.</summary>
    public ref readonly Hit Last => ref _last;

    public void Add(Hit hit)
    {
        if (++_total <= limit)
        {
            _hits.Add(hit);
            return;
        }

        (_heap ??= new(_hits.Select(kept => (false, kept)), this)).EnqueueDequeue(false, hit);
        IsFull = _heap.TryPeek(out _, out _last);
    }

    /// <summary>Counts a hit that would not be kept.</summary>
    public void Skip() => _total++;

    public Hits ToHits()
    {
        var hits = _heap is null ? _hits : [.. _heap.UnorderedItems.Select(item => item.Priority)];
        try
        {
            hits.Sort((x, y) => Compare(y, x));
        }
        catch (InvalidOperationException e) when (e.InnerException is TimeoutException)
        {
            // Sort wraps the exceptions of its comparer.
            throw new TimeoutException(null, e);
        }

        return new(_total, hits);
    }

    /// <summary>The reverse of the order.</summary>
    public int Compare(Hit x, Hit y)
    {
        budget.Spend(1 + (x.TextBytes / ComparedBytesPerStep));
        return order.Compare(y, x);
    }
}
