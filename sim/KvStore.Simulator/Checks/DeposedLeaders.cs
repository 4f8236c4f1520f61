using KvStore.Core.Replication;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Cluster;

namespace KvStore.Simulator.Checks;

/// <summary>Finds the times in which a node still leads although a later term has begun. Its reads are stale.</summary>
internal sealed class DeposedLeaders(RunView view)
{
    /// <summary>A leader notices with a tick that the timeout has passed.</summary>
    private static readonly TimeSpan Ticks = TimeSpan.FromMilliseconds(400);

    private readonly Dictionary<ulong, long> _lastRecords = [];
    private readonly Dictionary<Machine, TimeSpan> _since = [];
    private readonly List<(TimeSpan From, TimeSpan Until)> _ended = [];

    /// <summary>Called after every event, since a second leader may last for only a few.</summary>
    public void Look()
    {
        if (!view.Plan.HasTerms)
            return;
        var machines = view.Cluster.Machines;
        for (var i = 0; i < machines.Count; i++)
        {
            if (machines[i] is { IsRunning: true, Process.Replica: { } replica } && IsDeposed(replica))
                _since.TryAdd(machines[i], view.Now);
            else if (_since.Remove(machines[i], out var from))
                _ended.Add((from, Limit(from, machines[i])));
        }
    }

    /// <summary>Whether an operation overlaps such a time, up to the leader timeout.</summary>
    public bool MayHaveAnswered(ClientOperation operation) => _ended
        .Concat(_since.Select(open => (From: open.Value, Until: Limit(open.Value, open.Key))))
        .Any(time => operation.Call <= time.Until && !(operation.Return < time.From));

    // A paused process does not count the time.
    private TimeSpan Limit(TimeSpan from, Machine machine)
    {
        var runsFrom = new[] { from, machine.Process!.Lifetime.PausedUntil, machine.EarlierPauseEnd }.Max();
        var limit = runsFrom + TimeSpan.FromMilliseconds(view.Plan.Replica.LeaderTimeoutMs) + Ticks;
        return limit < view.Now ? limit : view.Now;
    }

    private bool IsDeposed(Replica replica)
    {
        if (replica.Status.Term is not { } record || !replica.Leadership.IsLeading)
            return false;
        var last = Math.Max(_lastRecords.GetValueOrDefault(record.Generation), record.Number);
        _lastRecords[record.Generation] = last;
        return record.Number < last;
    }
}
