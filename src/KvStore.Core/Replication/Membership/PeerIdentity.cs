namespace KvStore.Core.Replication.Membership;

/// <summary>
/// Finds out whether a peer has this replica's name or data folder. A single such status may be a late one of this
/// node's previous process. So it takes two, some time apart and with a clock that has advanced.
/// </summary>
internal sealed class PeerIdentity
{
    private long? _firstClashMs;
    private long _lastClockMs;

    /// <summary>True if it has, and takes precedence: only it serves, or it started first.</summary>
    public bool IsDuplicate { get; private set; }

    public void OnStatus(ReplicaStatus status, ReplicaContext context)
    {
        var hasClockAdvanced = status.NowMs > _lastClockMs;
        _lastClockMs = status.NowMs;
        var clashes = status.Name == context.Identity.Name || status.ReplicaId == context.Identity.ReplicaId;
        if (!clashes)
        {
            (_firstClashMs, IsDuplicate) = (null, false);
            return;
        }
        if (_firstClashMs is not { } firstMs)
        {
            _firstClashMs = Math.Max(context.ElapsedMs, 1);
            return;
        }
        var isLater = context.ElapsedMs - firstMs >= context.Settings.StatusIntervalMs / 2;
        if (!hasClockAdvanced || !isLater)
            return;
        var own = (!context.Stage.IsServing, context.StartedMs, context.Identity.Incarnation);
        IsDuplicate = (!status.Ready, status.StartedMs, status.Replica).CompareTo(own) < 0;
    }
}
