using KvStore.Node.Disk;
using KvStore.Node.Log;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Ledgers;

namespace KvStore.Simulator.Checks.Leading;

/// <summary>
/// Under fsync always, the leader completes a sync between a write and its reply. The gateway's own sync hides most of
/// that wait, so a power cut would rarely fall into it. A reply from a lost leader's receipt needs a survivor's sync.
/// </summary>
internal sealed class RepliesWaitForTheLog(RunView view) : Invariant(view)
{
    // By the number of a value: the log that took it, and how much of that log was synced at the time. A plain write
    // that runs again has several, of which the lost one need not be synced.
    private readonly Dictionary<long, List<(StoreDisk Log, long Synced)>> _unanswered = [];

    // The same for the logs of the other nodes, if the write has a receipt.
    private readonly Dictionary<long, List<(StoreDisk Log, long Synced)>> _atPeers = [];

    public override string Name => "replies wait for the log";

    public override bool Applies => View.Plan is { Workload.UsesLeader: true, Durability.Fsync: FsyncPolicy.Always };

    public override void OnMerged(Written written) => Omit(MergedWrites);

    public override void OnAccepted(Written written)
    {
        if (ValueText.LastNumber(written.Value) is not { } number)
            return;
        var origin = View.Cluster.Running.FirstOrDefault(m => m.Process!.Replica?.Incarnation == written.Origin);
        if (origin?.Process!.Disk is { } log && !_unanswered.TryAdd(number, [(log, log.Answerable)])
            && MayRunAgain(first: _unanswered[number][0].Log))
            _unanswered[number].Add((log, log.Answerable));
        if (View.Plan is { HasCopies: false, HasTerms: false })
            return;
        var logs = View.Running.Where(other => other != origin).Select(static other => other.Process!.Disk);
        _atPeers.TryAdd(number, [.. logs.OfType<StoreDisk>().Select(static other => (other, other.Answerable))]);
    }

    public override void OnReturned(ClientOperation operation)
    {
        foreach (var (_, value) in Writes.Done(operation))
        {
            if (ValueText.LastNumber(value) is not { } number || !_unanswered.Remove(number, out var runs))
                continue;
            if (_atPeers.Remove(number, out var copies) && IsReplaced(runs[0].Log))
                runs.AddRange(copies);
            Checked();
            if (runs.TrueForAll(static run => run.Log.Answerable == run.Synced))
                Fail($"no sync has completed since this write: {operation}");
        }
    }

    private bool MayRunAgain(StoreDisk first) => View.Plan is { IsCalm: false, Workload.RepeatsPlainWrites: true }
        || (View.Plan.Workload.Resumes && IsReplaced(first));

    private bool IsReplaced(StoreDisk writer) => !View.Cluster.Running.Any(machine => machine.Process!.Disk == writer)
        || View.Recovered.Any(other => other.Process!.Disk != writer && other.Process.Replica!.Leadership.IsLeading);
}
