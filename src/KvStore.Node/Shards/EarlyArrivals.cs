using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;

namespace KvStore.Node.Shards;

/// <summary>
/// Holds the <see cref="EarlyMutations"/> that have overtaken a publication, until that arrives. If their leader failed
/// in between, they would lie beyond a gap that nobody can fill, and its successor could record no boundary.
/// </summary>
internal sealed class EarlyArrivals(Replica replica)
{
    /// <summary>Further ones are dropped, and arrive with their own publication.</summary>
    private const int MaxMessages = 64;

    private readonly Queue<Mutations> _waiting = new();

    public void Add(Mutations message)
    {
        var isOfAnotherLeader = _waiting.TryPeek(out var first) && first.Origin != message.Origin;
        if (isOfAnotherLeader)
            _waiting.Clear();
        if (_waiting.Count < MaxMessages)
            _waiting.Enqueue(message);
    }

    /// <summary>The next message that opens no gap; null if there is none.</summary>
    public Mutations? Take()
    {
        if (!_waiting.TryPeek(out var next) || next.First > replica.Leadership.AppliedOf(next.Origin) + 1)
            return null;
        return _waiting.Dequeue();
    }
}
