namespace KvStore.Core.Flow;

/// <summary>
/// Bounds the bytes that clients hold themselves. Claims must fit, and wait in the order of their arrival. One claim at
/// a time may exceed the limit, so clients that each hold a part cannot deadlock. If it keeps that <i>overdraft</i> for
/// <see cref="Credit.PatienceMs"/>, the next one gets it.
/// </summary>
/// <param name="reason">The word under which reports show its waits.</param>
/// <param name="limitBytes">Its limit.</param>
public sealed class MemoryCredit(string reason, long limitBytes) : Credit(reason, limitBytes)
{
    private Claim? _overdrawn;
    private long _overdrawnMs;

    /// <summary>Gives a claim the overdraft without a wait; false if another has it.</summary>
    public bool TryOverdraw(Claim claim)
    {
        lock (Gate)
            return (_overdrawn ??= claim) == claim;
    }

    /// <summary>Passes the overdraft on once its time is up.</summary>
    public override void Tick(long passedMs)
    {
        lock (Gate)
        {
            _overdrawnMs = _overdrawn is null ? 0 : _overdrawnMs + passedMs;
            var isTimeUp = _overdrawn is not null && _overdrawnMs >= PatienceMs;
            if (!isTimeUp || UsedBytes >= CeilingBytes)
                return;
            _overdrawn = null;
        }
        OnFreed();
    }

    private protected override long DelayOf(Claim claim) => 0;

    private protected override bool HasRoomFor(Claim claim) => _overdrawn is null || _overdrawn == claim || Fits(claim);

    private protected override void OnGranting(Claim claim)
    {
        if (_overdrawn is null && !Fits(claim))
            (_overdrawn, _overdrawnMs) = (claim, 0);
    }

    private protected override void OnEmptied(Claim claim)
    {
        if (_overdrawn == claim)
            _overdrawn = null;
    }

    // The overdraft is not counted against the others, so one huge request does not stop them all.
    private bool Fits(Claim claim)
    {
        var othersBytes = UsedBytes - claim.GrantedBytes - (_overdrawn?.GrantedBytes ?? 0);
        return claim.WantedBytes <= LimitBytes - othersBytes;
    }
}
