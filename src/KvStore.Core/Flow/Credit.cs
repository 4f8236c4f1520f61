namespace KvStore.Core.Flow;

/// <summary>
/// Bounds the bytes that one kind of work has in use, and decides who goes next. Waiting clients get equal shares of
/// the bytes, by self-clocked fair queueing. It reads no clock and grants nothing by itself: its owner calls
/// <see cref="Tick"/> and <see cref="TryGrant"/>. Any thread. docs/internals/flow-control.md lists the instances.
/// </summary>
/// <param name="reason">The word under which reports show its waits.</param>
/// <param name="limitBytes">Its limit, until <see cref="Follow"/> changes that.</param>
public sealed class Credit(string reason, long limitBytes)
{
    /// <summary>A limit grows to this multiple of what was in flight. A trickle says little about a burst.</summary>
    public const int Growth = 4;

    /// <summary>A claim is light if the smallest limit has room for this many like it.</summary>
    private const int LightClaims = 32;

    /// <summary>A request's head and a few short commands, which are light however small the limit is.</summary>
    private const int ShortBytes = 512;

    private readonly Lock _gate = new();

    // A connection has one claim in it at a time.
    private readonly SortedSet<Claim> _queue =
        new(Comparer<Claim>.Create(static (a, b) => Nullable.Compare(a.Place, b.Place)));

    private (long Bytes, long Order) _served;
    private Claim? _overdrawn;
    private long _countedBytes;
    private long _reportedBytes;
    private long _passedBytes;
    private long _stalledMs;
    private int _waiting;

    /// <summary>The word under which reports show its waits.</summary>
    public string Reason => reason;

    /// <summary>Clients wait once this much is in use.</summary>
    public long LimitBytes { get; private set; } = limitBytes;

    /// <summary>The smallest limit, which also defines <see cref="LightBytes"/>.</summary>
    public long LeastBytes { get; init; } = limitBytes;

    /// <summary>The largest limit.</summary>
    public long MostBytes { get; init; } = limitBytes;

    /// <summary>Light claims pass a full credit until they have taken this much since the last tick.</summary>
    public long ReserveBytes { get; init; }

    /// <summary>From this much in use on, neither the reserve nor the patience lets anyone pass.</summary>
    public long CeilingBytes { get; init; } = long.MaxValue;

    /// <summary>
    /// For how long it waits without progress. Then everyone passes until it has room again, or, if it is memory, the
    /// next claim gets the overdraft.
    /// </summary>
    public long PatienceMs { get; init; } = long.MaxValue;

    /// <summary>
    /// True if clients hold the bytes themselves. Their claims must fit, and wait in order. One at a time may exceed
    /// the limit, so clients that each hold a part cannot deadlock.
    /// </summary>
    public bool IsMemory { get; init; }

    /// <summary>False while its consumer is sick, and so must slow nobody.</summary>
    public bool IsAwaited { get; set; } = true;

    /// <summary>The credits that must have room too. They have no queue of their own.</summary>
    public IList<Credit> Parts { get; } = [];

    /// <summary>Names the nodes, or the part of this one, that must take the bytes.</summary>
    public Func<IEnumerable<string>> Consumers { get; init; } = static () => [];

    /// <summary>Called when bytes come back while claims wait. Only a credit that other threads use needs it.</summary>
    public Action? Freed { get; set; }

    /// <summary>The bytes that are in use or granted.</summary>
    public long UsedBytes => Volatile.Read(ref _countedBytes) + Volatile.Read(ref _reportedBytes);

    /// <summary>The largest light claim.</summary>
    public long LightBytes => Math.Max(LeastBytes / LightClaims, ShortBytes);

    /// <summary>The claims in its queue.</summary>
    public int Waiting => Volatile.Read(ref _waiting);

    /// <summary>The claims that have had to wait.</summary>
    public long Waits { get; private set; }

    /// <summary>True if it has no room itself, whatever its parts have.</summary>
    public bool IsSpent => UsedBytes >= LimitBytes && IsAwaited && (IsMemory || _stalledMs < PatienceMs);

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
            lock (_gate)
                return _queue.Min is { } first && Admits(first);
        }
    }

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

    /// <summary>The wait for work of about this size; null if it may begin now.</summary>
    public Claim? Await(long bytes)
    {
        if (!IsShort)
            return null;
        if (bytes > Math.Min(LightBytes, ReserveBytes - _passedBytes) || UsedBytes >= CeilingBytes)
            return new Claim(this).Ask(bytes);
        _passedBytes += bytes;
        return null;
    }

    /// <summary>Grants a claim at once, or else queues it, and calls <paramref name="granted"/> later.</summary>
    public bool TryTake(Claim claim, Action granted)
    {
        ArgumentNullException.ThrowIfNull(claim);
        lock (_gate)
        {
            // One that grows must not wait behind those that need its bytes.
            if ((Waiting == 0 || claim.HasTurn) && Admits(claim))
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

    /// <summary>Gives a claim the overdraft without a wait; false if another has it.</summary>
    public bool TryOverdraw(Claim claim)
    {
        lock (_gate)
            return (_overdrawn ??= claim) == claim;
    }

    /// <summary>Queues a claim, at its earlier place if it has one.</summary>
    public void Join(Claim claim)
    {
        ArgumentNullException.ThrowIfNull(claim);
        lock (_gate)
        {
            claim.Place ??= (_served.Bytes + (IsMemory ? 0 : claim.WantedBytes), ++Waits);
            _queue.Add(claim);
            Interlocked.Exchange(ref _waiting, _queue.Count);
        }
    }

    /// <summary>Takes a claim out of the queue while its client cannot use a grant.</summary>
    public void Leave(Claim claim)
    {
        lock (_gate)
        {
            _queue.Remove(claim);
            Volatile.Write(ref _waiting, _queue.Count);
        }
    }

    /// <summary>Ends the wait of the next claim, if there is room for it.</summary>
    /// <param name="only">If set, nothing happens unless that claim is the next.</param>
    public bool TryGrant(Claim? only = null)
    {
        lock (_gate)
        {
            if (_queue.Min is not { Place: { } place } first || first != (only ?? first) || !Admits(first))
                return false;
            _served = place.CompareTo(_served) > 0 ? place : _served;
            Leave(first);
            Grant(first);
            return true;
        }
    }

    /// <summary>Counts more bytes, or fewer. Bytes that come back are progress.</summary>
    public void Add(long bytes)
    {
        if (bytes < 0 && !IsMemory)
            RenewPatience();
        Count(bytes);
    }

    /// <summary>Sets a backlog that its consumer counts itself. Only one below the limit is progress.</summary>
    public void Report(long backlogBytes)
    {
        Volatile.Write(ref _reportedBytes, backlogBytes);
        if (UsedBytes < LimitBytes)
            RenewPatience();
    }

    /// <summary>Notes progress of its consumer.</summary>
    public void RenewPatience() => _stalledMs = 0;

    /// <summary>Sets the limit to the bytes that this rate delivers in the allowed time, as TCP's BBR does.</summary>
    public void Follow(long deliveredBytes, long tookMs, long allowedMs) => LimitBytes = Math.Clamp(
        Math.Min(deliveredBytes * allowedMs / Math.Max(tookMs, 1), Math.Max(LimitBytes, Growth * deliveredBytes)),
        LeastBytes, Math.Max(LeastBytes, MostBytes));

    /// <summary>Renews the reserve, and counts the time without progress.</summary>
    public void Tick(long passedMs)
    {
        lock (_gate)
        {
            _passedBytes = 0;
            _stalledMs = (IsMemory ? _overdrawn is not null : UsedBytes >= LimitBytes) ? _stalledMs + passedMs : 0;
            if (_overdrawn is null || _stalledMs < PatienceMs || UsedBytes >= CeilingBytes)
                return;
            _overdrawn = null;
        }
        OnFreed();
    }

    internal void OnFreed()
    {
        if (Waiting > 0)
            Freed?.Invoke();
    }

    internal void Set(Claim claim, long grantedBytes, long heldBytes)
    {
        lock (_gate)
        {
            var moreBytes = grantedBytes + heldBytes - claim.GrantedBytes - claim.HeldBytes;
            (claim.GrantedBytes, claim.HeldBytes) = (grantedBytes, heldBytes);
            if (_overdrawn == claim && grantedBytes + heldBytes == 0)
                _overdrawn = null;
            Count(moreBytes);
        }
    }

    private void Count(long bytes)
    {
        Interlocked.Add(ref _countedBytes, bytes);
        if (bytes < 0)
            OnFreed();
    }

    // A claim whose turn came while it was out of the queue passes, or a client that often leaves would starve.
    private bool Admits(Claim claim) => (claim.Place?.CompareTo(_served) < 0 && UsedBytes < CeilingBytes)
        || (!HasFullPart && (IsMemory ? Fits(claim) || (_overdrawn ?? claim) == claim : !IsSpent));

    // The overdraft is not counted against the others, so one huge request does not stop them all.
    private bool Fits(Claim claim) => claim != _overdrawn
        && claim.WantedBytes <= LimitBytes - UsedBytes + claim.GrantedBytes + (_overdrawn?.GrantedBytes ?? 0);

    private void Grant(Claim claim)
    {
        if (IsMemory && _overdrawn is null && !Fits(claim))
            (_overdrawn, _stalledMs) = (claim, 0);
        Set(claim, claim.WantedBytes, claim.HeldBytes);
        claim.End();
    }
}
