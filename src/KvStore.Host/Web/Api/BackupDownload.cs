using System.Buffers;
using KvStore.Backup;
using KvStore.Client;
using KvStore.Commands.Views.Shards;
using KvStore.Core.Backup;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Host.Web.Access;
using Microsoft.AspNetCore.Http;

namespace KvStore.Host.Web.Api;

/// <summary>
/// Streams a backup of all groups, range by range and one page at a time. Other groups are read with KVCLUSTER ON.
/// Bytes that are sent cannot be taken back, so a range that moves or loses its node after its first page fails the
/// download, where kv would read it again.
/// </summary>
/// <param name="store">The user's connection.</param>
/// <param name="shards">The groups, as of the node's last status.</param>
/// <param name="time">The clock.</param>
internal sealed class BackupDownload(StoreConnection store, Func<ShardStatus> shards, TimeProvider time)
{
    /// <summary>Long enough for a fence to end, or for the status to show that a node has failed.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Writes the response.</summary>
    /// <exception cref="ApiException">The backup is refused, or has failed.</exception>
    public async Task SendAsync(HttpContext http)
    {
        // Each group may refuse, and that must be known while the status code can still tell it.
        var groups = shards().Groups.Where(static group => !group.Slots.Owned.IsEmpty).ToList();
        foreach (var group in groups)
            await BeginRangeAsync(Enumerable.Range(0, RangeSet.Ranges).First(group.Slots.Owned.Ranges.Contains), http);
        var libraries = await AskLibrariesAsync(http.Response);
        WriteHeaders(http.Response, groups);
        var encoded = new ArrayBufferWriter<byte>();
        var encoder = new BackupEncoder(encoded, time.GetUtcNow().ToUnixTimeMilliseconds());
        foreach (var code in libraries)
            encoder.AddLibrary(code.Span);
        for (var range = 0; range < RangeSet.Ranges; range++)
        {
            foreach (var (part, route, first) in await BeginRangeAsync(range, http))
            {
                for (var page = first; ; page = await AskAsync(route, part, page.Next))
                {
                    encoder.AddBlock(page.Records.Span, page.Count);
                    await http.Response.Body.WriteAsync(encoded.WrittenMemory, http.RequestAborted);
                    encoded.ResetWrittenCount();
                    if (page.Next == "0")
                        break;
                }
            }
        }
        encoder.Complete();
        await http.Response.Body.WriteAsync(encoded.WrittenMemory, http.RequestAborted);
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

    // The words before an EXPORT that lead it to a node of a group.
    private static KvValue[] RouteTo(GroupStatus group, ShardStatus status)
    {
        if (group.Name == status.Group)
            return [];
        var node = group.Live.FirstOrDefault(static live => live.Is(NodeTraits.Serving))
            ?? throw new ApiException("CLUSTERDOWN", $"group {group.Name} has no node that serves");
        return ["KVCLUSTER", "ON", $"{node.Replica:x16}"];
    }

    // The range is moving, or the chosen node has just failed.
    private static bool MayPass(ApiException error, KvValue[] route) =>
        error.Code == "TRYAGAIN" || (route.Length > 0 && error.Code is "ERR" or "TIMEOUT" or "LOADING");

    private async Task<IEnumerable<ReadOnlyMemory<byte>>> AskLibrariesAsync(HttpResponse response)
    {
        try
        {
            return LibraryReplies.CodeIn(await store.AskAsync("FUNCTION", "LIST", "WITHCODE"));
        }
        catch (ApiException error) when (error.Code == "NOPERM")
        {
            response.Headers["KvStore-Libraries"] = "omitted";
            return [];
        }
    }

    // The first page of each group's part, all under one division of the range.
    private async Task<List<(RangePart Part, KvValue[] Route, ExportPage Page)>> BeginRangeAsync(
        int range, HttpContext http)
    {
        var startedAt = time.GetTimestamp();
        while (true)
        {
            var status = shards();
            List<(RangePart, KvValue[], ExportPage)> begun = [];
            KvValue[] route = [];
            try
            {
                foreach (var group in status.Groups.Where(g => g.Slots.Owned.Ranges.Contains(range)))
                {
                    var part = new RangePart(range, group.Name, status.Map.DivisionOf(range));
                    route = RouteTo(group, status);
                    begun.Add((part, route, await AskAsync(route, part, "0")));
                }
                return begun;
            }
            catch (ApiException error) when (MayPass(error, route) && time.GetElapsedTime(startedAt) < Patience)
            {
                await Task.Delay(RetryInterval, time, http.RequestAborted);
            }
        }
    }

    private async Task<ExportPage> AskAsync(KvValue[] route, RangePart part, string cursor) =>
        ExportPage.Read(await store.AskAsync([.. route, .. part.CommandFor(cursor)]));
}
