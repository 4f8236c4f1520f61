namespace KvStore.Core.Flow;

/// <summary>
/// Bounds the bytes that a consumer, such as a peer or the log, has yet to take. Waiting clients get equal shares of
/// the bytes, by self-clocked fair queueing. A consumer without progress for <see cref="Credit.PatienceMs"/> holds
/// nobody until it has caught up.
/// </summary>
/// <param name="reason">The word under which reports show its waits.</param>
/// <param name="limitBytes">Its limit, until <see cref="Follow"/> changes that.</param>
public sealed class BacklogCredit(string reason, long limitBytes) : Credit(reason, limitBytes)
{
    /// <summary>A limit grows to this multiple of what was in flight. A trickle says little about a burst.</summary>
    public const int Growth = 4;

    /// <summary>A claim is light if the smallest limit has room for this many like it.</summary>
    private const int LightClaims = 32;

    /// <summary>A request's head and a few short commands, which are light however small the limit is.</summary>
    private const int ShortBytes = 512;

    private long _passedBytes;
    private long _stalledMs;

    /// <summary>The smallest limit, which also defines <see cref="LightBytes"/>.</summary>
    public long LeastBytes { get; init; } = limitBytes;

    /// <summary>The largest limit.</summary>
    public long MostBytes { get; init; } = limitBytes;

    /// <summary>Light claims pass a full credit until they have taken this much since the last tick.</summary>
    public long ReserveBytes { get; init; }

    /// <summary>False while its consumer is sick, and so must slow nobody.</summary>
    public bool IsAwaited { get; set; } = true;

    /// <summary>The largest light claim.</summary>
    public long LightBytes => Math.Max(LeastBytes / LightClaims, ShortBytes);

    private protected override bool HoldsClients => IsAwaited && _stalledMs < PatienceMs;

    /// <summary>The wait for work of about this size; null if it may begin now.</summary>
    public Claim? Await(long bytes)
    {
        if (!IsShort)
            return null;
        var fitsReserve = bytes <= Math.Min(LightBytes, ReserveBytes - _passedBytes);
        if (!fitsReserve || UsedBytes >= CeilingBytes)
            return new Claim(this).Ask(bytes);
        _passedBytes += bytes;
        return null;
    }

    /// <summary>Counts more bytes, or fewer. Bytes that come back are progress.</summary>
    public override void Add(long bytes)
    {
        if (bytes < 0)
            RenewPatience();
        base.Add(bytes);
    }

    /// <summary>Sets a backlog that its consumer counts itself. Only one below the limit is progress.</summary>
    public void Report(long backlogBytes)
    {
        SetReported(backlogBytes);
        if (UsedBytes < LimitBytes)
            RenewPatience();
    }

    /// <summary>Notes progress of its consumer.</summary>
    public void RenewPatience() => _stalledMs = 0;

    /// <summary>Sets the limit to the bytes that this rate delivers in the allowed time, as TCP's BBR does.</summary>
    public void Follow(long deliveredBytes, long tookMs, long allowedMs)
    {
        var byRate = deliveredBytes * allowedMs / Math.Max(tookMs, 1);
        var byGrowth = Math.Max(LimitBytes, Growth * deliveredBytes);
        LimitBytes = Math.Clamp(Math.Min(byRate, byGrowth), LeastBytes, Math.Max(LeastBytes, MostBytes));
    }

    /// <summary>Renews the reserve, and counts the time without progress.</summary>
    public override void Tick(long passedMs)
    {
        lock (Gate)
        {
            _passedBytes = 0;
            _stalledMs = UsedBytes >= LimitBytes ? _stalledMs + passedMs : 0;
        }
    }

    private protected override long DelayOf(Claim claim) => claim.WantedBytes;

    // The last claim that is granted may overshoot the limit.
    private protected override bool HasRoomFor(Claim claim) => !IsSpent;
}
