using System.Security.Cryptography;
using KvStore.Backup.Redis;
using KvStore.Client;
using KvStore.Node;
using KvStore.Node.Disk;
using KvStore.Node.Observation;

namespace KvStore.Hosting.Startup;

/// <summary>
/// Fills a new data folder from the files of a Redis, before the node starts. A private node that admits neither
/// clients nor peers imports them into a <see cref="StagedFolder"/>, so nobody sees a part of the data.
/// </summary>
internal static class FirstImport
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Runs for a node without stored data. Returns a warning if it finds files but leaves them.</summary>
    /// <param name="plan">The node's plan.</param>
    /// <param name="settings">Its settings.</param>
    /// <param name="disk">Its folder, if it founds a database there; otherwise null.</param>
    /// <exception cref="DataFolderException">The import failed, and the folder is still new.</exception>
    public static async Task<string?> RunAsync(NodePlan plan, NodeSettings settings, FileDisk? disk)
    {
        var saved = settings.Rdb.File.Length > 0 ? new RdbFile(settings.Rdb.File) : null;
        var originals = saved is null ? "" : Path.Combine(saved.Folder, RedisFolder.Originals);
        if (Array.Find([settings.Import.Aof, settings.Import.RdbFile], MayExist) is not { } path)
        {
            if (disk is null || !Directory.Exists(originals))
                return disk is null ? null : Hint(disk.Folder);
            ThrowIfImportedBefore(disk.Folder, originals);
            return $"this node starts empty; kv import can load the files from before the switch, in {originals}";
        }
        if (settings.Durability is null)
        {
            return $"{path} is not loaded, although Redis would load it, because this node stores nothing on disk "
                + $"(save \"\" without an AOF, or kv.durability = off). To load it, run: kv import {path}";
        }
        if (disk is null || plan.Import is null)
        {
            return $"{path} is not imported: only a server that starts a new database alone, in a data folder, "
                + $"does that. If the data is missing, run: kv import {path}";
        }
        // Nodes that never had a Redis's files may share a folder.
        if (path == saved?.FullName && !Directory.Exists(originals) && saved.IsOwn
            && FindEarlierNode(disk.Folder, path) is { } other)
            return $"{path} is not imported, because the node in {other} has saved it; give each node its own dir";
        ThrowIfImportedBefore(disk.Folder, path);
        try
        {
            await StageAsync(plan, StagedFolder.PathIn(disk), path, isAof: path == settings.Import.Aof);
            StagedFolder.Commit(disk);
            return null;
        }
        catch (Exception error) when (error is InvalidDataException or IOException or KvException)
        {
            throw new DataFolderException(
                $"The import of {path} failed ({error.Message}). Nothing was kept: correct the cause and start again, "
                    + "or move the files away to start empty.",
                error);
        }
        finally
        {
            StagedFolder.Settle(disk);
        }
    }

    private static void ThrowIfImportedBefore(string folder, string path)
    {
        if (FindEarlierNode(folder, path) is { } earlier)
        {
            throw new DataFolderException(
                $"{path} is not imported into {folder}, because {earlier} already has a database, which may have "
                    + "later writes. Start with that node's --name and kv.data-folder. For a second database, copy "
                    + "Redis's files to another folder, and use another data folder.");
        }
    }

    // After a change of name, the earlier folder is beside this one. After a change of kv.data-folder, it is in "data"
    // under Redis's dir.
    private static string? FindEarlierNode(string folder, string path)
    {
        var toDir = path.EndsWith(".manifest", StringComparison.Ordinal) ? "../.." : "..";
        return new[] { Path.Combine(folder, ".."), Path.Combine(path, toDir, "data") }
            .Select(Path.GetFullPath).Where(Directory.Exists)
            .SelectMany(static place => Directory.GetDirectories(place, "*", new EnumerationOptions()))
            .FirstOrDefault(FolderIdentity.Exists);
    }

    // Files in a folder that we may not read must fail the start, or the node would start empty and never import them.
    internal static bool MayExist(string path)
    {
        try
        {
            _ = File.GetAttributes(path);
            return true;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return error is not (FileNotFoundException or DirectoryNotFoundException or ArgumentException);
        }
    }

    private static string? Hint(string folder) => new[] { folder, Path.Combine(folder, ".."), "." }
        .SelectMany(static place => UnloadedFiles.UsualNames.Select(name => Path.Combine(place, name)))
        .Where(Path.Exists).Select(Path.GetFullPath)
        .Select(static path => $"this node starts empty; to load the Redis data that it found, run: kv import {path}")
        .FirstOrDefault();

    private static async Task StageAsync(NodePlan plan, string folder, string path, bool isAof)
    {
        var node = await NodeLife.StartAsync(PrivatePlan(plan, folder));
        try
        {
            var (endpoints, log) = (node.Store.Endpoints, node.Store.System.Log);
            while (endpoints.Status is not { IsLoading: false })
            {
                node.Store.RefreshStatus();
                if (await Task.WhenAny(node.Ended, Task.Delay(PollInterval, plan.Time)) == node.Ended)
                    throw new IOException(node.Failure);
            }
            Func<Stream> connect = endpoints.Local!.OpenForTransfer;
            log.Warning("importing {0}; clients can connect when that is done", path);
            var report = await plan.Import!(connect, path, isAof);
            await SyncAsync(connect);
            log.Warning("imported {0}, which is not read again: {1}", path, report);
        }
        finally
        {
            await node.StopAsync();
        }
        if (node.Failure is { } failure)
            throw new IOException(failure);
    }

    // A stop syncs the log too, but does not report whether it could.
    private static async Task SyncAsync(Func<Stream> connect)
    {
        await using var connection = await KvConnection.OpenAsync(
            new KvEndpoint("localhost", 1),
            new() { ConnectCallback = (_, _) => new(connect()), ReplyTimeout = Timeout.InfiniteTimeSpan });
        await connection.ExecuteAsync(["SAVE"]);
    }

    // As in Redis, the memory limit does not apply to loading. No automatic snapshot may get in the way of SAVE.
    private static NodePlan PrivatePlan(NodePlan plan, string folder) => plan with
    {
        Config = ConfigurationFactory.ParseString($"""
            akka.loglevel = WARNING
            akka.remote.dot-netty.tcp.port = 0
            akka.remote.dot-netty.tcp.secret = "{RandomNumberGenerator.GetHexString(64)}"
            akka.remote.dot-netty.tcp.accepted-secret = ""
            kv.web.enabled = off
            kv.cluster.wait-for-majority = off
            kv.consistency.wait-for-copy = off
            kv.consistency.without-majority = serve
            kv.consistency.min-replicas-to-write = 0
            kv.limits.memory = 0
            """).WithFallback(plan.Config),
        Admission = null,
        IsStaging = true,
        Adjust = settings => plan.Adjust(settings) with
        {
            Gateway = new() { Listens = false },
            Backup = new(),
            Archive = new(),
            Durability = settings.Durability! with
            {
                Folder = folder,
                Fsync = FsyncPolicy.Interval,
                SnapshotAfterBytes = long.MaxValue / 2,
                HistoryRetention = TimeSpan.Zero,
            },
        },
    };
}
