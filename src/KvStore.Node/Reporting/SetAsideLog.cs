using KvStore.Core.Replication;

namespace KvStore.Node.Reporting;

/// <summary>The log lines about set-aside backups.</summary>
internal sealed class SetAsideLog(ILoggingAdapter log, Replica replica)
{
    private const long ReminderIntervalMs = 3_600_000;

    private long _remindAtMs;

    public void Written(string path, long entries)
    {
        _remindAtMs = replica.ElapsedMs + ReminderIntervalMs;
        log.Warning("set aside {0} entries in {1}; {2}", entries, path, Advice(path));
    }

    public void Failed(string why) => log.Error(
        "the local data can't be set aside: {0}; the node keeps it, answers LOADING, and retries until it can",
        why.TrimEnd('.'));

    /// <summary>Names the backups at the start, and then once an hour.</summary>
    public void Remind(IReadOnlyList<string> paths)
    {
        if (paths.Count == 0 || replica.ElapsedMs < _remindAtMs)
            return;
        _remindAtMs = replica.ElapsedMs + ReminderIntervalMs;
        foreach (var path in paths)
            log.Warning("set-aside data is waiting in {0}; {1}", path, Advice(path));
    }

    private string Advice(string path) =>
        $"to merge it back: kv restore --newer {path}"
        + (replica.Administration.Gateway is { Length: > 0 } gateway ? $" --at {gateway}; " : "; ")
            + (replica.Persistence.MayHaveMovedKeys
                ? "if slots moved while this node was away, their keys have new versions and need --merge instead, "
                    + "which also overwrites later writes; "
                : "")
            + "then, or to drop it, delete the file";
}
