namespace KvStore.Simulator.Linearizability.Transactions;

/// <summary>Which transactions must precede which, and why. A cycle means that no serial order exists.</summary>
internal sealed class DependencyGraph
{
    private readonly IReadOnlyList<ListTransaction> _transactions;

    // The transactions come first. Each later node is the moment of a reply, which keeps the real-time edges linear.
    private readonly List<List<(int From, string Why)>> _before;

    /// <summary>Begins with the real-time order: a transaction follows those answered before its call.</summary>
    public DependencyGraph(IReadOnlyList<ListTransaction> transactions)
    {
        _transactions = transactions;
        _before = [.. transactions.Select(static _ => new List<(int, string)>())];
        var replies = new Queue<(int Index, ListTransaction Item)>(
            transactions.Index().Where(static t => t.Item.Return is not null).OrderBy(static t => t.Item.Return));
        foreach (var (index, transaction) in transactions.Index().OrderBy(static t => t.Item.Call))
        {
            while (replies.TryPeek(out var reply) && reply.Item.Return < transaction.Call)
            {
                _before.Add([(replies.Dequeue().Index, "ended before the call of")]);
                if (_before.Count - 1 > transactions.Count)
                    Add(_before.Count - 2, _before.Count - 1, "");
            }

            if (_before.Count > transactions.Count)
                Add(_before.Count - 1, index, "");
        }
    }

    public void Add(int from, int to, string why) => _before[to].Add((from, why));

    /// <summary>Describes a shortest cycle through one of the nodes; null if there is no cycle.</summary>
    public string? FindCycle()
    {
        var open = Unordered();
        if (open.Count == 0)
            return null;

        // Every node that is left has a successor that is left, so a walk along them ends in a cycle.
        var after = open.SelectMany(to => _before[to].Select(edge => (edge.From, To: to))).ToLookup(e => e.From);
        var (start, seen) = (open.Min(), new HashSet<int>());
        while (seen.Add(start))
            start = after[start].First().To;
        return Describe(start);
    }

    // Removes the nodes without a successor, as long as there are any.
    private HashSet<int> Unordered()
    {
        var successors = new int[_before.Count];
        foreach (var (from, _) in _before.SelectMany(static edges => edges))
            successors[from]++;
        var open = Enumerable.Range(0, _before.Count).ToHashSet();
        var last = new Stack<int>(open.Where(node => successors[node] == 0));
        while (last.TryPop(out var node))
        {
            open.Remove(node);
            foreach (var (from, _) in _before[node])
            {
                if (--successors[from] == 0)
                    last.Push(from);
            }
        }

        return open;
    }

    // Searches breadth first against the edges, from a node of a cycle back to itself.
    private string Describe(int start)
    {
        var next = new Dictionary<int, (int To, string Why)>();
        for (var queue = new Queue<int>([start]); !next.ContainsKey(start);)
        {
            var to = queue.Dequeue();
            foreach (var (from, _) in _before[to].Where(edge => next.TryAdd(edge.From, (to, edge.Why))))
                queue.Enqueue(from);
        }

        var (steps, node) = (new List<string>(), start);
        do
        {
            if (node < _transactions.Count)
                steps.Add($"{_transactions[node].Name} {next[node].Why}");
            node = next[node].To;
        }
        while (node != start);
        return $"{string.Join(' ', steps)} the first";
    }
}
