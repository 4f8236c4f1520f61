namespace KvStore.Serving.Forwarding.Caller;

/// <content>Notices a leader that does not answer, and gives up sessions without ending the link.</content>
internal sealed partial class OutgoingLink
{
    /// <summary>Counts a tick for its requests to the leader, and returns whether one has waited for a whole.</summary>
    public bool AwaitsLeader()
    {
        var awaits = false;
        foreach (var handle in _handles.Values)
            awaits |= handle is { Outcome: null, Target: Target.Leader, BlockedAs: 0 } && ++handle.Ticks > 1;
        return awaits;
    }

    /// <summary>Takes no further requests. A write with a receipt will not fall back, since it may have run.</summary>
    public void Disown()
    {
        foreach (var handle in _handles.Values.ToList())
        {
            if (!handle.IsInFlight)
            {
                Close(handle);
                handle.Client.OnSessionLost(handle);
            }
            else if (handle.Request is not null)
            {
                handle.MayRepeat.Clear();
            }
        }
    }
}
