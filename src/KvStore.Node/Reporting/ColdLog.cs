using KvStore.Core.Replication;

namespace KvStore.Node.Reporting;

/// <summary>Logs damaged, slow and repaired cold values. A bad disk has many, so a line names only the last.</summary>
internal sealed class ColdLog(ILoggingAdapter log, Replica replica)
{
    private const long IntervalMs = 10_000;

    private (long Count, long DueMs) _failed;
    private (long Count, long DueMs) _slow;
    private (long Count, long DueMs) _repaired;

    public void Observe()
    {
        var counters = replica.Cold.Counters;
        if (IsDue(ref _failed, counters.FailedReads))
            log.Error(
                "{0}; asking the peers for it ({1} since the start); see kv doctor",
                counters.LastFailure!.Message,
                counters.FailedReads);
        if (IsDue(ref _slow, counters.SlowReads))
            log.Warning(
                "the read of a cold value has taken a leader timeout; asking the peers for it ({0} since the start)",
                counters.SlowReads);
        if (IsDue(ref _repaired, counters.Repaired))
            log.Warning(
                "a peer has supplied the value of key '{0}' ({1} since the start); check the disk",
                counters.LastRepairedKey,
                counters.Repaired);
    }

    private bool IsDue(ref (long Count, long DueMs) logged, long count)
    {
        if (count == logged.Count || replica.ElapsedMs < logged.DueMs)
            return false;
        logged = (count, replica.ElapsedMs + IntervalMs);
        return true;
    }
}
