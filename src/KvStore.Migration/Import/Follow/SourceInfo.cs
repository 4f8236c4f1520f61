using System.Globalization;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Redis;

namespace KvStore.Migration.Import.Follow;

/// <summary>The source's INFO, which describes one instant.</summary>
internal sealed class SourceInfo(ILookup<string, string> fields)
{
    /// <summary>Earlier versions replicate relative expiry times.</summary>
    private const int OldestVersion = 7;

    public string ReplicationId => Text("master_replid");

    public long Offset => NumberOf(Text("master_repl_offset"));

    public long NowMs => NumberOf(Text("server_time_usec")) / 1000;

    public long EvictedKeys => fields["evicted_keys"].Sum(NumberOf);

    /// <summary>Whether it has paused its writers, and waits for its replicas.</summary>
    public bool IsShuttingDown => fields.Contains("shutdown_in_milliseconds");

    /// <summary>Clients' writes since <see cref="SavedAt"/>. Unlike the offset, it ignores expiry and pings.</summary>
    private long Changes => NumberOf(Text("rdb_changes_since_last_save"));

    private string SavedAt => Text("rdb_last_save_time");

    /// <summary>Asks the source, and refuses one that cannot be followed.</summary>
    public static async Task<SourceInfo> AskAsync(SourceNode source)
    {
        var reply = await source.SendAsync("INFO");
        if (SourceNode.CodeOf(reply) == "BUSY")
            throw new NoConnectionException($"the source {source.Endpoint} is busy with a script");
        var info = new SourceInfo(source.Check(reply, "INFO").ToString().Split('\n')
            .Select(static line => line.TrimEnd().Split(':', 2))
            .ToLookup(static parts => parts[0], static parts => parts[^1], StringComparer.Ordinal));
        var refusal = source.IsPartial ? "is a node of Redis Cluster; import without --follow"
            : NumberOf(info.Text("redis_version").Split('.')[0]) < OldestVersion
                ? "is older than Redis 7.0; import without --follow"
            : info.Text("role") != "master"
                ? $"is a replica; name its primary, {info.Text("master_host")}:{info.Text("master_port")}"
            : null;
        return refusal is null ? info : throw new FailedException($"the source {source.Endpoint} {refusal}");
    }

    /// <summary>Whether a client has written; null if a save has reset the count, so that it is unknown.</summary>
    public bool? TookWritesSince(SourceInfo earlier)
    {
        if (Offset == earlier.Offset)
            return false;
        if (SavedAt == earlier.SavedAt)
            return Changes != earlier.Changes;
        // A save subtracts only the writes from before its start.
        var maxLeft = earlier.Text("rdb_bgsave_in_progress") == "1" ? earlier.Changes : 0;
        return Changes > maxLeft ? true : null;
    }

    /// <summary>From a line such as <c>db0:keys=3,expires=1</c>, which an empty database lacks.</summary>
    public long KeysIn(int database) =>
        fields[$"db{database}"].Sum(static line => NumberOf(line.Split(',')[0].Split('=')[^1]));

    private static long NumberOf(string text) => long.TryParse(text, CultureInfo.InvariantCulture, out var number)
        ? number
        : throw new FailedException($"the source's INFO has '{text}' instead of a number");

    private string Text(string name) => fields[name].FirstOrDefault()
        ?? throw new FailedException($"the source's INFO has no {name}; import without --follow");
}
