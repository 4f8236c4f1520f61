using System.Text;
using KvStore.Backup;
using KvStore.Backup.Publishing;
using KvStore.Client;
using KvStore.Core.Slots;
using KvStore.Hosting.Web.Access;
using Microsoft.AspNetCore.Http;

namespace KvStore.Hosting.Web.Api;

/// <summary>
/// Merges this node's set-aside backups as <c>kv restore --newer</c> does, and deletes those that it has merged. A
/// request's file name only selects among the paths that the store lists. Thread-safe.
/// <code>
/// merge  = { {"done": keys, "total": keys} LF } ( {"result": counts} | {"error": text} ) LF
/// counts = {"restored", "skipped", "expired", "deleted", "deletions"}
/// </code>
/// </summary>
/// <param name="paths">The backups in the data folder.</param>
/// <param name="time">The clock.</param>
internal sealed class SetAsideFiles(Func<IReadOnlyList<string>> paths, TimeProvider time)
{
    private const int MaxBodyBytes = 4096;

    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(250);

    // Only the request that has set _isBusy uses it.
    private readonly HashSet<string> _merged = new(StringComparer.Ordinal);
    private int _isBusy;

    public async Task MergeAsync(ApiRequest request)
    {
        var body = await request.ReadJsonAsync(MaxBodyBytes);
        var name = StoreJson.ReadBytes(body.TryGetProperty("file", out var file) ? file : default, "file");
        await WithFileAsync(request, Encoding.UTF8.GetString(name), async (path, limits) =>
        {
            using var reader = new BackupReader(path);
            var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
            var plan = await Task.Run(() => Check(reader, limits, nowMs, request.Http.RequestAborted));
            request.Http.Response.ContentType = "application/jsonl";
            try
            {
                var restorer = new Restorer(plan, nowMs, RestoreMode.Newer) { Folder = Path.GetDirectoryName(path)! };
                await RestoreAsync(request, restorer, plan.Keys);
                // A key is skipped whole, so the file may still have the only copy of its other members.
                if (restorer.Kept.Count is > 0 and var kept)
                {
                    throw new BackupException(
                        $"keys that had deletions during the merge were skipped ({kept}); keep the file, or merge again");
                }
                _merged.Add(path);
                var counts = new
                {
                    restorer.Restored,
                    restorer.Skipped,
                    restorer.Expired,
                    restorer.Deleted,
                    Deletions = plan.Deletions.Count,
                };
                await request.WriteLineAsync(new { Result = counts });
            }
            catch (Exception error) when (error is BackupException or BackupRefusedException or ApiException
                or IOException)
            {
                await request.WriteLineAsync(new { Error = error.Message });
            }
        });
    }

    public Task DeleteAsync(ApiRequest request) =>
        WithFileAsync(request, request.Http.Request.RouteValues["file"] as string, (path, _) =>
        {
            if (!_merged.Contains(path))
                throw new ApiException("CONFLICT", "the file was not merged since this node started; merge it first");
            File.Delete(path);
            _merged.Remove(path);
            request.Http.Response.StatusCode = StatusCodes.Status204NoContent;
            return Task.CompletedTask;
        });

    // Other groups may have lower limits than this node. Then the merge ends with their refusal.
    private static RestorePlan Check(BackupReader reader, Reply limits, long nowMs, CancellationToken aborted)
    {
        var plan = RestorePlan.Verify(reader, hasPlainKeys: null, _ => aborted.ThrowIfCancellationRequested());
        RestorePlan.CheckFormat(limits);
        plan.CheckLimits([new(limits, RangeSet.All, Group: null)], nowMs, writesAll: false);
        return plan;
    }

    private async Task RestoreAsync(ApiRequest request, Restorer restorer, long keys)
    {
        // A merge that keeps later writes can be repeated, even if a key was written in part.
        var publisher = await (await request.ConnectAsync()).OpenPublisherAsync(time, warn: static _ => { });
        await request.WriteLineAsync(new { Done = 0, Total = keys });
        var reportedAt = time.GetTimestamp();
        await restorer.RunAsync(publisher, async () =>
        {
            if (time.GetElapsedTime(reportedAt) < ProgressInterval)
                return;
            await request.WriteLineAsync(new { restorer.Done, Total = keys });
            reportedAt = time.GetTimestamp();
        });
        await request.WriteLineAsync(new { Done = keys, Total = keys });
    }

    // The permission comes first, so that other users cannot learn which files exist.
    private async Task WithFileAsync(ApiRequest request, string? name, Func<string, Reply, Task> use)
    {
        var limits = await (await request.ConnectAsync()).AskAsync("KVDATA", "IMPORT", "CHECK");
        // The list may be a few seconds old.
        var path = paths().FirstOrDefault(listed => Path.GetFileName(listed) == name && File.Exists(listed))
            ?? throw new ApiException("NOTFOUND", "this node has no set-aside backup of that name");
        if (Interlocked.Exchange(ref _isBusy, 1) == 1)
            throw new ApiException("CONFLICT", "another merge is running on this node; wait until it ends");
        try
        {
            await use(path, limits);
        }
        catch (Exception error) when (error is BackupException or IOException or UnauthorizedAccessException)
        {
            throw new ApiException("CONFLICT", error.Message);
        }
        finally
        {
            Volatile.Write(ref _isBusy, 0);
        }
    }
}
