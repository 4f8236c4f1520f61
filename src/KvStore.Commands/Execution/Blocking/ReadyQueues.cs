namespace KvStore.Commands.Execution.Blocking;

/// <summary>The queues whose keys have changed since their waiters were tried, oldest change first.</summary>
internal sealed class ReadyQueues
{
    private readonly List<KeyQueue> _inOrder = [];
    private readonly HashSet<KeyQueue> _members = [];

    public int Count => _inOrder.Count;

    public KeyQueue this[int index] => _inOrder[index];

    public void Add(KeyQueue queue)
    {
        if (_members.Add(queue))
            _inOrder.Add(queue);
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
