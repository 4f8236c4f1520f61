namespace KvStore.Serving.Pipeline.Blocking;

/// <summary>The queues whose keys have changed since their waiters were tried, oldest change first.</summary>
internal sealed class ReadyQueues
{
    private readonly List<KeyQueue> _inOrder = [];
    private readonly HashSet<KeyQueue> _members = [];
    private readonly Dictionary<KeyQueue, Offer> _offers = [];
    private long _lastOffer;

    public int Count => _inOrder.Count;

    public bool HasOffers => _offers.Count > 0;

    public KeyQueue this[int index] => _inOrder[index];

    public void Add(KeyQueue queue)
    {
        if (_members.Add(queue))
            _inOrder.Add(queue);
    }

    public Offer? FindOffer(KeyQueue queue) => _offers.GetValueOrDefault(queue);

    /// <summary>The open offer of a queue, or else a new one.</summary>
    public Offer OfferOf(KeyQueue queue) => FindOffer(queue) ?? (_offers[queue] = new() { Number = ++_lastOffer });

    public void EndOffer(KeyQueue queue)
    {
        if (_offers.Remove(queue, out var offer))
            offer.HasEnded = true;
    }

    /// <summary>Adds the queues that have an open offer, oldest first.</summary>
    public void RetryOffers()
    {
        if (!HasOffers)
            return;
        foreach (var (queue, _) in _offers.OrderBy(static offer => offer.Value.Number))
            Add(queue);
    }

    /// <summary>Lets a queue that has been served be added again. It keeps its place until it is removed.</summary>
    public void OnServed(KeyQueue queue) => _members.Remove(queue);

    /// <summary>Removes the first queues, which have been served.</summary>
    public void RemoveServed(int count) => _inOrder.RemoveRange(0, count);

    /// <summary>Removes the queues from a place on.</summary>
    public void RemoveFrom(int index)
    {
        for (var i = index; i < _inOrder.Count; i++)
            _members.Remove(_inOrder[i]);
        _inOrder.RemoveRange(index, _inOrder.Count - index);
    }
}
