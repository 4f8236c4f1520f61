using KvStore.Backup.Redis;
using KvStore.Commands.Views.Health;
using KvStore.Node.Observation;

namespace KvStore.Hosting.Backups;

/// <summary>The findings about a node's RDB file and Redis's folder, for the log and <c>kv doctor</c>.</summary>
internal static class RdbConcerns
{
    private const string Check = UnloadedFiles.Check;

    /// <summary>More would only repeat the advice.</summary>
    private const int MaxFiles = 8;

    /// <summary>Names the files that the node has not loaded, and those that it could not move away.</summary>
    /// <param name="folder">Redis's folder.</param>
    /// <param name="address">The address at which <c>kv</c> reaches the node; empty if unknown.</param>
    public static List<Concern> OfFiles(RedisFolder folder, string address)
    {
        try
        {
            return
            [
                .. folder.FindForeign().Select(path => folder.IsOriginal(path) ? Stale(path) : Unloaded(path)),
                .. folder.Unimported.Take(MaxFiles).Select(Unloaded),
            ];
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return [new(Check, $"Redis's folder cannot be read: {error.Message}", "give the node's user access to it")];
        }

        Concern Unloaded(string path) => UnloadedFiles.ConcernFor(path, address);
    }

    public static Concern Failed(string path, string failure) => new(
        Check, $"{path} may be out of date, because the last save failed: {failure.TrimEnd('.')}",
        "resolve that, and run BGSAVE");

    public static Concern Incomplete(string path, string gap) =>
        new(Check, $"{path} {gap}", "before going back to Redis, see docs/reference/rdb-file.md#contents")
        {
            IsAdvice = true,
        };

    public static Concern Replica(string host) => new(
        Check, $"a Redis at {host} tries to replicate this node and cannot, so its data and backups are out of date",
        "stop it, and take the backups from a node");

    private static Concern Stale(string path) => new(
        Check, $"{path} is from before the switch, and the node could not move it away from backup jobs",
        "move it, or restart the node once it alone can write to that folder");
}
