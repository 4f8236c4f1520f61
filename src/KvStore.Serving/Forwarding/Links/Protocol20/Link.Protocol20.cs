namespace KvStore.Serving.Forwarding.Links;

/// <content>The barrier after which a write that was given up can no longer run.</content>
internal sealed partial class Link
{
    private long _barrier;

    /// <summary>True if the callee runs nothing more before it has the frames up to the barrier.</summary>
    public bool HasPassedBarrier => _acknowledged >= _barrier || Lease.HasRunOut;

    /// <summary>Renews the callee's lease no more until it has the frames that were written so far.</summary>
    public void SetBarrier() => _barrier = NextSegment - (_open.Length > 0 ? 0 : 1);
}
