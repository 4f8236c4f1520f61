using KvStore.Backup;
using KvStore.Commands.Views.Shards;
using KvStore.Core.Backup;
using KvStore.Host.Web.Access;
using Microsoft.AspNetCore.Http;

namespace KvStore.Host.Web.Api;

/// <summary>Sends a backup of all groups. The response begins once they are read into temporary files.</summary>
/// <param name="store">The user's connection.</param>
/// <param name="shards">The groups, as of the node's last status.</param>
/// <param name="time">The clock.</param>
internal sealed class BackupDownload(StoreConnection store, Func<ShardStatus> shards, TimeProvider time)
{
    /// <summary>Writes the response.</summary>
    /// <exception cref="ApiException">The backup is refused, or has failed.</exception>
    public async Task SendAsync(HttpContext http)
    {
        var cluster = new RelayedCluster(store, shards, time, http.RequestAborted);
        using var run = new BackupRun(cluster, time.GetUtcNow().ToUnixTimeMilliseconds());
        try
        {
            await run.ReadAsync(Path.GetTempPath());
        }
        catch (BackupRefusedException error)
        {
            throw ApiException.Of(error.Reply);
        }
        catch (Exception error) when (error is BackupInterruptedException or IOException or UnauthorizedAccessException)
        {
            throw new ApiException("UNAVAILABLE", $"no backup was made: {error.Message}");
        }
        WriteHeaders(http.Response, [.. shards().Groups.Where(static group => !group.Slots.Owned.IsEmpty)]);
        http.Response.Headers["KvStore-Exact"] = run.Inexactness is null ? "true" : "false";
        if (run.LibraryRefusal is not null)
            http.Response.Headers["KvStore-Libraries"] = "omitted";
        await run.WriteAsync(http.Response.Body, http.RequestAborted);
    }

    private static void WriteHeaders(HttpResponse response, List<GroupStatus> groups)
    {
        // An entry takes about as much in a file as in memory.
        var emptyBytes = new MemoryEstimate().Bytes;
        var bytes = BackupFormat.HeaderBytes + groups.Sum(group => Math.Max(group.MemoryBytes - emptyBytes, 0));
        response.ContentType = "application/octet-stream";
        response.Headers.ContentDisposition = $"attachment; filename=\"{BackupFormat.FileName}\"";
        response.Headers["KvStore-Keys"] = $"{groups.Sum(static group => group.Keys)}";
        response.Headers["KvStore-Estimated-Bytes"] = $"{bytes}";
    }
}
