using KvStore.Hosting.Web.Access;
using KvStore.Node;
using KvStore.Node.Observation;
using Microsoft.AspNetCore.Http;

namespace KvStore.Hosting.Web.Api;

/// <summary>Downloads a backup, and merges and deletes the backups that this node has set aside.</summary>
internal static class BackupRoutes
{
    public static void MapTo(ApiRouter api, NodeEndpoints node, TimeProvider time, ILoggingAdapter? log)
    {
        NodeStatus Status() => node.Status ?? throw new ApiException("LOADING", "the node is starting");

        var setAside = new SetAsideFiles(() => Status().Log.SetAsideBackups, time);
        var turns = new SemaphoreSlim(BackupDownload.MaxExact);
        var download = new BackupDownload(Status, turns, node.DataFolder, Path.GetTempPath(), time)
        {
            BrokenOff = cause => log?.Warning("the download of a backup broke off: {0}", cause),
        };
        api.MapGet("/backup", async request => await download.SendAsync(await request.ConnectAsync(), request.Http));
        api.Map(HttpMethods.Post, "/set-aside/merge", setAside.MergeAsync);
        api.Map(HttpMethods.Delete, "/set-aside/{file}", setAside.DeleteAsync);
    }
}
