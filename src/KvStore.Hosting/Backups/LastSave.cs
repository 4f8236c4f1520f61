using System.Security.Cryptography;
using KvStore.Client;
using KvStore.Node;
using KvStore.Serving.Views.Health;

namespace KvStore.Hosting.Backups;

/// <summary>What the save at a stop needs from the node's store.</summary>
internal static class LastSave
{
    /// <summary>A log that cannot be synced is one more reason to save.</summary>
    private const int SyncPatienceMs = 2000;

    /// <summary>Syncs the log, since a kill may end the save. Returns the changes since the previous save.</summary>
    public static async Task<long?> PrepareAsync(NodeEndpoints node, bool pausesWrites, CancellationToken cancellation)
    {
        node.IsSyncWanted = true;
        await using var connection = await ConnectAsync(node, cancellation);
        // As in Redis, no write is acknowledged after the last save. Those that wait end with their connections.
        if (pausesWrites)
            await connection.ExecuteAsync(["CLIENT", "PAUSE", int.MaxValue, "WRITE"], cancellation);
        var info = await connection.ExecuteAsync(["INFO", "persistence"], cancellation);
        if (node.Status is { Log.HasLog: true })
            await connection.ExecuteAsync(["WAITAOF", 1, 0, SyncPatienceMs], cancellation);
        return new InfoFields(info.Value.ToString()).Number("rdb_changes_since_last_save");
    }

    /// <summary>A text that changes with the repairs and libraries, which the count of changes misses.</summary>
    public static async Task<string> ReadUncountedAsync(NodeEndpoints node, CancellationToken cancellation)
    {
        var repairs = node.Status?.Replication.EntriesRepaired;
        await using var connection = await ConnectAsync(node, cancellation);
        var libraries = await connection.ExecuteAsync(["FUNCTION", "DUMP"], cancellation);
        return $"{repairs} {Convert.ToHexString(SHA256.HashData(libraries.Bytes.Span))}";
    }

    private static Task<KvConnection> ConnectAsync(NodeEndpoints node, CancellationToken cancellation) =>
        KvConnection.OpenAsync(
            new KvEndpoint("localhost", 1),
            new()
            {
                ConnectCallback = (_, _) => new(node.Local!.OpenForTransfer()),
                ReplyTimeout = Timeout.InfiniteTimeSpan,
            },
            cancellation: cancellation);
}
