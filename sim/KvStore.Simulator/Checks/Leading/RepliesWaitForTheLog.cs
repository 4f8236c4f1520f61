using KvStore.Node.Disk;
using KvStore.Node.Log;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Ledgers;

namespace KvStore.Simulator.Checks.Leading;

/// <summary>
/// Under fsync always, the leader completes a sync between a write and its reply. The gateway's own sync hides most of
/// that wait, so a power cut would rarely fall into it.
/// </summary>
internal sealed class RepliesWaitForTheLog(RunView view) : Invariant(view)
{
    // By the number of a value: the log that took it, and how much of that log was synced at the time.
    private readonly Dictionary<long, (StoreDisk Log, long Synced)> _unanswered = [];

    public override string Name => "replies wait for the log";

    public override bool Applies => View.Plan is { Workload.UsesLeader: true, Durability.Fsync: FsyncPolicy.Always };

    public override void OnMerged(Written written) => Omit(MergedWrites);

    public override void OnAccepted(Written written)
    {
        if (ValueText.LastNumber(written.Value) is not { } number)
            return;
        var origin = View.Cluster.Running.FirstOrDefault(m => m.Process!.Replica?.Incarnation == written.Origin);
        if (origin?.Process!.Disk is { } log)
            _unanswered.TryAdd(number, (log, log.Answerable));
    }

    public override void OnReturned(ClientOperation operation)
    {
        foreach (var (_, value) in Writes.Done(operation))
        {
            if (ValueText.LastNumber(value) is not { } number || !_unanswered.Remove(number, out var before))
                continue;
            Checked();
            if (before.Log.Answerable == before.Synced)
                Fail($"no sync has completed since this write: {operation}");
        }
    }
}
