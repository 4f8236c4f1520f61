using KvStore.Backup;
using KvStore.Backup.Undo;
using KvStore.History;
using KvStore.Hosting.Web.Access;
using KvStore.Node;
using Microsoft.AspNetCore.Http;

namespace KvStore.Hosting.Web.Api;

/// <summary>
/// Lists the history and restores to a moment, with the permissions of the request's user. Thread-safe.
/// <code>restore = { {"progress": text} LF } ( {"result": counts} | {"error": text} ) LF</code>
/// </summary>
internal sealed class HistoryRoutes(ApiRouter api, NodeEndpoints node, TimeProvider time)
{
    private const int MaxBodyBytes = 16 * 1024;

    /// <summary>Each reads the logs of all nodes. The second lets a page reload while its first request ends.</summary>
    private const int MaxTimelines = 2;

    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(250);

    private int _isBusy;
    private int _timelines;

    public void Map()
    {
        api.MapGet("/timeline", WriteTimelineAsync);
        api.Map(HttpMethods.Post, "/restore", RestoreAsync);
    }

    private async Task WriteTimelineAsync(ApiRequest request)
    {
        var sources = await SourcesAsync(await request.ConnectAsync());
        try
        {
            if (Interlocked.Increment(ref _timelines) > MaxTimelines)
                throw new ApiException("CONFLICT", "this node is reading the history for other requests; try again");
            await request.WriteAsync(
                await HistoryOutline.ReadAsync(sources, report: null, request.Http.RequestAborted));
        }
        catch (BackupRefusedException error)
        {
            throw ApiException.Of(error.Reply);
        }
        finally
        {
            Interlocked.Decrement(ref _timelines);
        }
    }

    private static async Task<IReadOnlyList<IHistorySource>> SourcesAsync(StoreConnection store)
    {
        var own = (await store.AskAsync("KVHISTORY", "FILES")).Find("node")?.ToString();
        return
        [
            .. from member in (await store.AskAsync("KVDATA", "NODES")).Items
               let name = $"{member.Find("name")}"
               where name == own || $"{member.Find("state")}" == "ready"
               let route = (string[])(name == own ? [] : ["KVCLUSTER", "ON", name])
               select OptionalNode.Of(name, async (command, _) => (await store.SendAsync([[.. route, .. command]]))[0]),
        ];
    }

    private async Task RestoreAsync(ApiRequest request)
    {
        var order = RestoreOrder.Read(await request.ReadJsonAsync(MaxBodyBytes), time.GetUtcNow());
        // A closed tab must not leave half a restore, so the job has a connection that outlives the client.
        if (!order.IsDryRun)
            request.Http.RequestAborted = CancellationToken.None;
        var aborted = request.Http.RequestAborted;
        await using var store = await api.Access.ConnectAsync(request.Http);
        var sources = await SourcesAsync(store);
        var limits = await store.AskAsync("KVDATA", "IMPORT", "CHECK");
        var job = new RestoreJob(order, store, node.Status!.Shards!.Map, time, aborted);
        var cluster = new RelayedCluster(store, () => node.Status!.Shards!, time, aborted);
        if (Interlocked.Exchange(ref _isBusy, 1) == 1)
            throw new ApiException("CONFLICT", "another restore or preview is running on this node; wait for it");
        var outcome =
            Task.Run(() => RunAloneAsync(() => job.RunAsync(sources, cluster, limits)), CancellationToken.None);
        request.Http.Response.ContentType = "application/jsonl";
        while (!outcome.IsCompleted)
        {
            await request.WriteLineAsync(new { job.Progress }).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.WhenAny(outcome, Task.Delay(ProgressInterval, time, CancellationToken.None));
        }
        await request.WriteLineAsync(await outcome);
    }

    private async Task<object> RunAloneAsync(Func<Task<object>> run)
    {
        try
        {
            return await run();
        }
        finally
        {
            Volatile.Write(ref _isBusy, 0);
        }
    }
}
