namespace KvStore.Core.Flow;

// Flow control. Overload makes heavy clients wait, while light ones go on. Each place where bytes can pile up has a
// Credit, and the wait for it is a Claim. There are two kinds:
// * A BacklogCredit counts what a consumer has yet to take. Small claims overtake large ones, so the clients in a long
//   queue share the bytes equally, and light claims pass on a reserve. Its limit may follow the consumer's rate: about
//   50 ms of it, plus a round trip. A consumer without progress is ignored until it catches up.
// * A MemoryCredit counts what clients hold themselves. Its claims wait in order, and one may exceed the limit, which
//   prevents a deadlock.
//
//   Bytes                                       Default limit          Who waits             Owner
//   replies, input, large requests, HTTP        shares of the budget   their clients         MemoryBudget
//   long replies between two socket polls       1 to 8 MiB, or 20 ms   readers               MemoryBudget
//   mutations that peers have not applied       128 KiB to 8 MiB       writers, slot moves   WriteWindow
//   the unsynced log, or its lead on a snapshot 16 MiB                 writers, slot moves   WriteWindow
//   changes that indexes have not read          8 MiB                  writers, slot moves   WriteWindow
//   messages in flight to a node                512 KiB to 2 MiB       publishers            PeerLinks
//   a link's unanswered heavy requests          1 MiB                  its callers           OutgoingLink
//   a link's unacknowledged replies             512 KiB to 4 MiB       its requests          IncomingLink
//
// A connection whose command has not begun has a Wait. One whose command has begun, such as BLPOP, has an IContinuation
// with its state. In both cases the ReadyQueue keeps the batch until it is woken. A continuation names what wakes it:
// the end of its own work, or a Signal. A wait for a state that nobody reports is a Condition, which that queue tests
// after each input. The queue grants one claim, runs it, and looks again, so the last claim may overshoot the limit.
//
// A local read is rolled back when its reply turns out to be long, so it holds nothing while it waits (ReplyClaim).
// Other commands are judged by the connection's last reply or write, and a link's first request by the size of its
// keys. Forwarded writes wait at the node that runs them. Those above level leader wait outside the rounds, so their
// timeout does not run. A peer whose log or indexes are behind delays its acknowledgements, which slows the other
// nodes' writes and commits too.
//
// Credits bound what all clients hold while they wait. MemoryAccount bounds the one request that runs. BatchLimits says
// how to add a limit.
//
// Known limits:
// * A light reply waits for the heavy ones that are in flight on its link.
// * Keyspace events for other groups count in the message window, but their writers do not wait for it.
// * A node that gets less than a quarter of a core counts as slow, and may lose the leadership.
// * Many small requests are served in order, so each client waits for one pass over all the others.
// * A transaction is atomic, so a huge one keeps all other clients waiting.

/// <summary>
/// Bounds the bytes that one kind of work has in use, and queues the claims that must wait. It reads no clock and
/// grants nothing by itself: its owner calls <see cref="Tick"/> and <see cref="TryGrant"/>. Its two kinds differ in
/// their order and in how they avoid a deadlock. Any thread.
/// </summary>
/// <param name="reason">The word under which reports show its waits.</param>
/// <param name="limitBytes">Its first limit.</param>
public abstract class Credit(string reason, long limitBytes)
{
    // A connection has one claim in it at a time.
    private readonly SortedSet<Claim> _queue =
        new(Comparer<Claim>.Create(static (a, b) => Nullable.Compare(a.Place, b.Place)));

    private (long Bytes, long Order) _served;
    private long _countedBytes;
    private long _reportedBytes;
    private int _waiting;

    /// <summary>The word under which reports show its waits.</summary>
    public string Reason => reason;

    /// <summary>Clients wait once this much is in use.</summary>
    public long LimitBytes { get; private protected set; } = limitBytes;

    /// <summary>From this much in use on, no exception lets anyone pass.</summary>
    public long CeilingBytes { get; init; } = long.MaxValue;

    /// <summary>For how long it waits without progress.</summary>
    public long PatienceMs { get; init; } = long.MaxValue;

    /// <summary>The credits that must have room too. They have no queue of their own.</summary>
    public IList<Credit> Parts { get; } = [];

    /// <summary>Names the nodes, or the part of this one, that must take the bytes.</summary>
    public Func<IEnumerable<string>> Consumers { get; init; } = static () => [];

    /// <summary>Called when bytes come back while claims wait. Only a credit that other threads use needs it.</summary>
    public Action? Freed { get; set; }

    /// <summary>The bytes that are in use or granted.</summary>
    public long UsedBytes => Volatile.Read(ref _countedBytes) + Volatile.Read(ref _reportedBytes);

    /// <summary>The claims in its queue.</summary>
    public int Waiting => Volatile.Read(ref _waiting);

    /// <summary>The claims that have had to wait.</summary>
    public long Waits { get; private set; }

    /// <summary>True if it has no room itself, whatever its parts have.</summary>
    public bool IsSpent => UsedBytes >= LimitBytes && HoldsClients;

    /// <summary>True if it, or one of its parts, has no room.</summary>
    public bool IsFull => IsSpent || HasFullPart;

    /// <summary>True if a new claim would have to wait, unless it is light.</summary>
    public bool IsShort => Waiting > 0 || IsFull;

    /// <summary>The consumers that keep it full.</summary>
    public IEnumerable<string> Awaited => (IsSpent ? Consumers() : []).Concat(Parts.SelectMany(static p => p.Awaited));

    /// <summary>True if <see cref="TryGrant"/> would succeed.</summary>
    public bool MayGrant
    {
        get
        {
            lock (Gate)
                return _queue.Min is { } first && Admits(first);
        }
    }

    private protected Lock Gate { get; } = new();

    /// <summary>False while the limit does not apply.</summary>
    private protected virtual bool HoldsClients => true;

    private bool HasFullPart
    {
        get
        {
            for (var i = 0; i < Parts.Count; i++)
            {
                if (Parts[i].IsFull)
                    return true;
            }
            return false;
        }
    }

    /// <summary>Grants a claim at once, or else queues it, and calls <paramref name="granted"/> later.</summary>
    public bool TryTake(Claim claim, Action granted)
    {
        ArgumentNullException.ThrowIfNull(claim);
        lock (Gate)
        {
            // One that grows must not wait behind those that need its bytes.
            var isNext = Waiting == 0 || claim.HasTurn;
            if (isNext && Admits(claim))
            {
                Grant(claim);
                return true;
            }
            claim.Then(granted);
            Join(claim);
        }
        // Bytes may have come back before it counted as waiting.
        OnFreed();
        return false;
    }

    /// <summary>Queues a claim, at its earlier place if it has one.</summary>
    public void Join(Claim claim)
    {
        ArgumentNullException.ThrowIfNull(claim);
        lock (Gate)
        {
            claim.Place ??= (_served.Bytes + DelayOf(claim), ++Waits);
            _queue.Add(claim);
            Interlocked.Exchange(ref _waiting, _queue.Count);
        }
    }

    /// <summary>Takes a claim out of the queue while its client cannot use a grant.</summary>
    public void Leave(Claim claim)
    {
        lock (Gate)
        {
            _queue.Remove(claim);
            Volatile.Write(ref _waiting, _queue.Count);
        }
    }

    /// <summary>Ends the wait of the next claim, if there is room for it.</summary>
    /// <param name="only">If set, nothing happens unless that claim is the next.</param>
    public bool TryGrant(Claim? only = null)
    {
        lock (Gate)
        {
            if (_queue.Min is not { Place: { } place } first)
                return false;
            var isAsked = only is null || only == first;
            if (!isAsked || !Admits(first))
                return false;
            if (place.CompareTo(_served) > 0)
                _served = place;
            Leave(first);
            Grant(first);
            return true;
        }
    }

    /// <summary>Counts more bytes, or fewer.</summary>
    public virtual void Add(long bytes) => Count(bytes);

    /// <summary>Counts the time without progress.</summary>
    public abstract void Tick(long passedMs);

    internal void OnFreed()
    {
        if (Waiting > 0)
            Freed?.Invoke();
    }

    internal void Set(Claim claim, long grantedBytes, long heldBytes)
    {
        lock (Gate)
        {
            var moreBytes = grantedBytes + heldBytes - claim.GrantedBytes - claim.HeldBytes;
            (claim.GrantedBytes, claim.HeldBytes) = (grantedBytes, heldBytes);
            if (grantedBytes + heldBytes == 0)
                OnEmptied(claim);
            Count(moreBytes);
        }
    }

    /// <summary>How far behind the last granted claim a new one is placed, in bytes.</summary>
    private protected abstract long DelayOf(Claim claim);

    /// <summary>Whether the next claim may be granted, if the parts have room.</summary>
    private protected abstract bool HasRoomFor(Claim claim);

    private protected virtual void OnGranting(Claim claim)
    {
    }

    /// <summary>A claim has given all its bytes back.</summary>
    private protected virtual void OnEmptied(Claim claim)
    {
    }

    private protected void SetReported(long bytes) => Volatile.Write(ref _reportedBytes, bytes);

    private void Count(long bytes)
    {
        Interlocked.Add(ref _countedBytes, bytes);
        if (bytes < 0)
            OnFreed();
    }

    private bool Admits(Claim claim)
    {
        // Its turn came while it was out of the queue. A client that often leaves would otherwise starve.
        var isOverdue = claim.Place?.CompareTo(_served) < 0;
        if (isOverdue && UsedBytes < CeilingBytes)
            return true;
        return !HasFullPart && HasRoomFor(claim);
    }

    private void Grant(Claim claim)
    {
        OnGranting(claim);
        Set(claim, claim.WantedBytes, claim.HeldBytes);
        claim.End();
    }
}
