namespace KvStore.Node.Shards;

/// <summary>
/// Tells a node that is slow because it works from one that gets no processor time. The leader's work would follow the
/// role to any other node, so that is no reason to hand it over.
/// </summary>
/// <param name="time">The clock.</param>
/// <param name="used">Returns the processor time that the node has used so far.</param>
internal sealed class ProcessorUse(TimeProvider time, Func<TimeSpan> used)
{
    /// <summary>The part of one core from which a node counts as busy.</summary>
    private const double BusyShare = 0.25;

    /// <summary>The longest period of a CPU quota on Linux.</summary>
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(1);

    private (long Timestamp, TimeSpan Used) _last = (time.GetTimestamp(), TimeSpan.Zero);
    private bool _isBusy;

    /// <summary>
    /// Counts the whole process of a server. An application's work would not follow the role, so an embedded node
    /// counts only the threads of its store. In virtual time, work takes none.
    /// </summary>
    public static Func<TimeSpan> MeterOf(TimeProvider time, bool isEmbedded) =>
        time != TimeProvider.System ? static () => TimeSpan.Zero
        : isEmbedded ? new ThreadTimes().Read
        : static () => Environment.CpuUsage.TotalTime;

    /// <summary>Whether the node was busy in the last window. Call it at every tick of the store.</summary>
    public bool IsBusy()
    {
        var total = used();
        if (time.GetElapsedTime(_last.Timestamp) is var passed && passed >= Window)
            (_isBusy, _last) = (total - _last.Used >= passed * BusyShare, (time.GetTimestamp(), total));
        return _isBusy;
    }
}
