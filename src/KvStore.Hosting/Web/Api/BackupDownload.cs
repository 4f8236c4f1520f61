using KvStore.Backup;
using KvStore.Commands.Views.Shards;
using KvStore.Core.Backup;
using KvStore.Hosting.Web.Access;
using KvStore.Node.Observation;
using Microsoft.AspNetCore.Http;

namespace KvStore.Hosting.Web.Api;

/// <summary>
/// Sends backups of all groups. An exact one needs a turn, and a folder for its temporary files. A download that lacks
/// either is streamed a page at a time, and is not exact. Thread-safe.
/// </summary>
/// <param name="status">The node's last status.</param>
/// <param name="turns">Counts the free turns.</param>
/// <param name="dataFolder">The first choice for temporary files; null if the node is not durable.</param>
/// <param name="temporaryFolder">The second choice.</param>
/// <param name="time">The clock.</param>
internal sealed class BackupDownload(
    Func<NodeStatus> status, SemaphoreSlim turns, string? dataFolder, string temporaryFolder, TimeProvider time)
{
    /// <summary>Each holds a range in memory and a copy on disk. With two, a slow client delays nobody.</summary>
    public const int MaxExact = 2;

    /// <summary>Proxies give up after a minute. The web server's limit of connections bounds those that wait.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    /// <summary>Is told why a download has failed after its first bytes, when its client can no longer be.</summary>
    public Action<string>? BrokenOff { get; init; }

    private IEnumerable<GroupStatus> Owners => status().Shards!.Groups.Where(static g => !g.Slots.Owned.IsEmpty);

    /// <summary>The size of a copy of all groups. An entry takes about as much in a file as in memory.</summary>
    public static long EstimateBytes(ShardStatus shards)
    {
        var emptyBytes = new MemoryEstimate().Bytes;
        return BackupFormat.HeaderBytes + shards.Groups.Where(static group => !group.Slots.Owned.IsEmpty)
            .Sum(group => Math.Max(group.StoredBytes - emptyBytes, 0));
    }

    /// <summary>Writes the response.</summary>
    /// <exception cref="ApiException">The backup is refused, or has failed.</exception>
    public async Task SendAsync(StoreConnection store, HttpContext http)
    {
        var cluster = new RelayedCluster(store, () => status().Shards!, time, http.RequestAborted);
        var hasTurn = await TakeTurnAsync(http.RequestAborted);
        try
        {
            foreach (var folder in hasTurn ? Folders() : [])
            {
                if (await TrySendAsync(cluster, folder, http))
                    return;
            }
            await TrySendAsync(cluster, folder: null, http);
        }
        catch (BackupRefusedException error)
        {
            throw ApiException.Of(error.Reply);
        }
        catch (Exception error)
            when (error is BackupInterruptedException or BackupException or IOException or OutOfMemoryException)
        {
            var cause = BackupException.CauseOf(error);
            if (http.Response.HasStarted && !http.RequestAborted.IsCancellationRequested)
                BrokenOff?.Invoke(cause);
            throw new ApiException("UNAVAILABLE", $"no backup was made: {cause}");
        }
        finally
        {
            if (hasTurn)
                turns.Release();
        }
    }

    private async Task<bool> TakeTurnAsync(CancellationToken aborted)
    {
        using var deadline = new CancellationTokenSource(MaxWait, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, aborted);
        try
        {
            await turns.WaitAsync(either.Token);
            return true;
        }
        catch (OperationCanceledException) when (!aborted.IsCancellationRequested)
        {
            return false;
        }
    }

    // The copies must leave room for a snapshot, because a full data folder stops writes.
    private string[] Folders() => dataFolder is null || status().Upkeep.FreeDiskBytes < (MaxExact + 1) * EstimateBytes()
        ? [temporaryFolder]
        : [dataFolder, temporaryFolder];

    // False if the folder cannot be written. Nothing is sent then.
    private async Task<bool> TrySendAsync(RelayedCluster cluster, string? folder, HttpContext http)
    {
        using var run = new BackupRun(cluster, time.GetUtcNow().ToUnixTimeMilliseconds());
        try
        {
            await run.ReadAsync(folder);
        }
        catch (Exception error) when (folder is not null && error is IOException or UnauthorizedAccessException)
        {
            return false;
        }
        var headers = http.Response.Headers;
        headers.ContentType = "application/octet-stream";
        headers.ContentDisposition = $"attachment; filename=\"{BackupFormat.FileName}\"";
        headers["KvStore-Keys"] = $"{Owners.Sum(static group => group.Keys)}";
        headers["KvStore-Estimated-Bytes"] = $"{EstimateBytes()}";
        headers["KvStore-Exact"] = run.Inexactness is null ? "true" : "false";
        if (run.Staleness is not null)
            headers["KvStore-Stale"] = "true";
        if (run.LibraryRefusal is not null)
            headers["KvStore-Libraries"] = "omitted";
        await run.WriteAsync(http.Response.Body, http.RequestAborted);
        return true;
    }

    private long EstimateBytes() => EstimateBytes(status().Shards!);
}
