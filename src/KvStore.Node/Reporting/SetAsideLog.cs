using KvStore.Commands.Views.Health;
using KvStore.Core.Replication;
using KvStore.Core.Replication.LogItems;

namespace KvStore.Node.Reporting;

/// <summary>The log lines about set-aside backups.</summary>
internal sealed class SetAsideLog(ILoggingAdapter log, Replica replica)
{
    private const long ReminderIntervalMs = 3_600_000;

    private long _remindAtMs;
    private string? _readFailure;

    public void Written(string path, long entries, Concern concern, MergeObstacle? obstacle)
    {
        _remindAtMs = replica.ElapsedMs + ReminderIntervalMs;
        log.Warning("set aside {0} entries in {1}; {2}", entries, path, concern.Remedy);
        if (obstacle is { } known)
            log.Warning("they were not merged automatically, because {0}", Describe(known));
    }

    public void Merged(string path, long entries, string? error) => log.Warning(
        "merged the writes that only this node had; {0}",
        error is null
            ? $"{path} has a copy of those {entries} entries, including any that lost to later writes"
            : $"no copy of them was kept: {error.TrimEnd('.')}");

    public void Failed(string why) => log.Error(
        "the local data can't be set aside: {0}; the node keeps it{1} and retries until it can",
        why.TrimEnd('.'),
        replica.Returns.MustSetAside ? ", answers LOADING," : "");

    public void ReturnWaits(string? readFailure)
    {
        if (readFailure is not null && readFailure != _readFailure)
        {
            log.Error(
                "the writes that only this node had can't be merged yet: {0}; it answers LOADING, and retries. If that "
                + "lasts, restart it to repair its data folder",
                readFailure);
        }
        _readFailure = readFailure;
    }

    /// <summary>Names the backups at the start, and then once an hour.</summary>
    public void Remind(IReadOnlyList<Concern> concerns)
    {
        if (concerns.Count == 0 || replica.ElapsedMs < _remindAtMs)
            return;
        _remindAtMs = replica.ElapsedMs + ReminderIntervalMs;
        foreach (var concern in concerns)
            log.Warning("{0}", concern.Text);
    }

    private static string Describe(MergeObstacle obstacle) => obstacle switch
    {
        MergeObstacle.Setting => "kv.replication.merge-on-return is off",
        MergeObstacle.Flush => "they follow a FLUSHALL that the majority has not run",
        MergeObstacle.UnknownCutoff => "some may have been deleted since, by the majority or in a damaged log",
        MergeObstacle.Memory => "this node has no memory for a second copy of them",
        MergeObstacle.MovedSlots => "slots have moved since",
        _ => "this node now belongs to a separately founded database",
    };
}
