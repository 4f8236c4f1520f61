using KvStore.Core;
using KvStore.Core.Binary;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;

namespace KvStore.Serving.Forwarding.Links;

/// <summary>
/// The writes that the other end of a link had seen when it sent some requests or replies.
/// <code>position = the version vector of the sender's group, its dependencies on other groups, its commit
/// origin 8 and number 8</code>
/// </summary>
/// <param name="Awaited">Those of this node's group.</param>
/// <param name="Number">The number of the sender's last mutation.</param>
/// <param name="AtMs">When it arrived, in this node's running time.</param>
internal sealed record Position(VersionVector Awaited, long Number, long AtMs)
{
    /// <summary>The last committed mutation that the sender had.</summary>
    public (IncarnationId Origin, long Number) Committed { get; private init; }

    public IncarnationId Sender { get; private init; }

    public static void Write(ByteWriter to, Replica replica)
    {
        to.Vector(replica.Leadership.Causality.Position());
        to.Vector(replica.Groups.Dependencies.Position);
        to.Incarnation(replica.Quorum.Sequencer.Origin);
        to.Int64(replica.Quorum.Sequencer.Committed);
    }

    /// <summary>Reads a position, and has the replica note the writes of other groups.</summary>
    public static Position Read(ref ByteReader from, Replica replica, IncarnationId sender, bool isPeer)
    {
        var (own, dependencies) = (from.Vector(), replica.Groups.Dependencies);
        var lacking = dependencies.Learn(from.Vector());
        if (!isPeer)
            dependencies.Learn(own);
        return new(isPeer ? own : lacking, own[sender].Number, replica.Groups.RunningMs)
        {
            Committed = (from.Incarnation(), from.Number()),
            Sender = sender,
        };
    }
}

/// <summary>
/// Requests or replies that wait, in order, until this node has applied their sender's <see cref="Position"/>. So a
/// command runs after all that its client has seen, and the client then reads its own write.
/// </summary>
/// <typeparam name="T">A request or a reply.</typeparam>
/// <param name="replica">This node's replica.</param>
/// <param name="isStrict">
/// True between a follower and its leader, which can supply each other's writes. Otherwise the wait is given up.
/// </param>
internal sealed class PositionQueue<T>(Replica replica, bool isStrict)
{
    private readonly List<T> _added = [];
    private readonly Queue<(T Item, Position Position)> _waiting = new();
    private Position? _reached;

    public bool HasWaiting => _waiting.Count > 0;

    /// <summary>All items, with their positions if those have arrived.</summary>
    public IEnumerable<(T Item, Position? Position)> All =>
        _waiting.Select(static w => (w.Item, (Position?)w.Position))
            .Concat(_added.Select(static item => (item, (Position?)null)));

    /// <summary>Tells the requests that the timeout of rounds applies to; null for none.</summary>
    public Func<T, bool>? IsForRound { get; init; }

    /// <summary>Adds an item, whose position follows.</summary>
    public void Add(T item) => _added.Add(item);

    public void OnPosition(Position position)
    {
        foreach (var item in _added)
            _waiting.Enqueue((item, position));
        _added.Clear();
    }

    /// <summary>Takes the first item if its position is reached, or if it is overdue or refused.</summary>
    /// <param name="isOpen">False while items must wait for something else too.</param>
    /// <param name="isRefused">True if items must not wait at all.</param>
    /// <param name="item">The item.</param>
    /// <param name="reached">Its position; null if it is overdue or refused.</param>
    public bool TryTake(bool isOpen, bool isRefused, out T item, out Position? reached)
    {
        (item, reached) = (default!, null);
        if (!_waiting.TryPeek(out var first))
            return false;
        if (isOpen && HasReached(first.Position))
            reached = first.Position;
        else if (!isRefused && WaitedMs(first.Position) < TimeoutMs(first.Item))
            return false;
        item = _waiting.Dequeue().Item;
        return true;
    }

    public bool HasReached(Position position)
    {
        // The items of a round share their position.
        if (ReferenceEquals(position, _reached))
            return true;
        var isReached = isStrict
            ? replica.Leadership.Causality.CoversPeer(position.Awaited, position.Sender)
            : !replica.Ready || replica.Groups.Dependencies.MayProceed(position.Awaited, WaitedMs(position));
        _reached = isReached ? position : _reached;
        return isReached;
    }

    /// <summary>Fetches the mutations that are overdue.</summary>
    public void Tick(IncarnationId sender)
    {
        if (_waiting.TryPeek(out var first) && WaitedMs(first.Position) > replica.Administration.Settings.OverdueMs)
            replica.Leadership.Causality.Fetch(first.Position.Awaited, sender);
    }

    private long TimeoutMs(T item) => replica.Administration.Settings.ForwardTimeoutMs
        + (IsForRound?.Invoke(item) == true ? replica.Health.QuorumPatienceMs
            : replica.Health.PatienceMs);

    private long WaitedMs(Position position) => replica.Groups.RunningMs - position.AtMs;
}
