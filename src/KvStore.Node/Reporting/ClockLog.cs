using KvStore.Core.Replication;

namespace KvStore.Node.Reporting;

/// <summary>Logs when the node stops and resumes following its wall clock, and when its peers contradict it.</summary>
internal sealed class ClockLog(ILoggingAdapter log, Replica replica)
{
    private bool _wasStepped;
    private bool _hadFault;

    /// <summary>Called with every tick.</summary>
    public void Observe()
    {
        var (stepMs, fault) = (replica.Status.ClockStepMs, replica.Status.ClockFault);
        if (stepMs != 0 && !_wasStepped)
        {
            log.Warning(
                "the wall clock is {0} ms {1} this node's time, and is not followed until it is confirmed (kv.clock.step-delay)",
                Math.Abs(stepMs),
                stepMs > 0 ? "ahead of" : "behind");
        }
        else if (stepMs == 0 && _wasStepped)
        {
            log.Info("this node's time follows the wall clock again");
        }
        if (fault is not null && !_hadFault)
            log.Warning("this node does not lead, move slots or back up, because {0}", fault);
        else if (fault is null && _hadFault)
            log.Info("this node may lead, move slots and back up again");
        (_wasStepped, _hadFault) = (stepMs != 0, fault is not null);
    }
}
