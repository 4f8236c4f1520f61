namespace KvStore.Core.Storage.Sweeps;

/// <summary>
/// A lower bound of the deadlines in a partition, so that the sweep can skip it until then. Each write lowers the
/// bound. A pass of the sweep notes every deadline that it leaves, and its end raises the bound to those.
/// </summary>
internal sealed class EarliestDeadline
{
    private long _boundMs = long.MaxValue;
    private long _sincePassBeganMs = long.MaxValue;

    public bool MayHavePassed(long nowMs) => _boundMs <= nowMs;

    /// <summary>Notes a deadline in Unix milliseconds; 0 for none.</summary>
    public void Note(long deadlineMs)
    {
        if (deadlineMs == 0 || deadlineMs >= _sincePassBeganMs)
            return;
        _sincePassBeganMs = deadlineMs;
        _boundMs = Math.Min(_boundMs, deadlineMs);
    }

    public void BeginPass() => _sincePassBeganMs = long.MaxValue;

    public void EndPass() => _boundMs = _sincePassBeganMs;
}
