using KvStore.Backup;
using KvStore.Backup.Redis;
using KvStore.Hosting.Web.Access;
using KvStore.Hosting.Web.Api;
using KvStore.Node;

namespace KvStore.Hosting.Backups;

/// <summary>Writes a snapshot as an RDB file. Returns why Redis would not get all data from it, if so.</summary>
internal delegate string? RdbEncoder(
    ExactSnapshot snapshot, Stream output, bool isForValkey, CancellationToken cancellation);

/// <summary>Makes the RDB files of SAVE, BGSAVE and SYNC, from the same copy as an exact backup.</summary>
internal sealed class RdbSource(RdbEncoder encode, NodeEndpoints node, TimeProvider time, bool isForValkey)
{
    /// <summary>The node's own limits bound a page, and its longest values must fit.</summary>
    private const int MaxPageBytes = 1 << 30;

    /// <summary>Replaces the measurement of a folder's free bytes.</summary>
    public Func<string, long>? FreeBytes { get; init; }

    /// <summary>Runs work that blocks, since a node's actors share the thread pool with it.</summary>
    public static Task<T> OffThePoolAsync<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Copies all groups into temporary files in a folder. The caller disposes the result.</summary>
    /// <param name="folder">The folder.</param>
    /// <param name="copies">How many copies of the data must fit there. A disk that fills may stop the log.</param>
    /// <param name="cancellation">Ends the copy.</param>
    public async Task<ExactSnapshot> ReadAsync(string folder, int copies, CancellationToken cancellation)
    {
        if (node is not { Local: { } gateway, Status.Shards: { } shards })
            throw new BackupException("this node has not started yet");
        var needed = copies * BackupDownload.EstimateBytes(shards);
        if ((FreeBytes ?? MeasureFree)(folder) < needed)
            throw new BackupException($"{folder} needs {needed} bytes of free space for a copy of the data");
        await using var store = new StoreConnection(gateway.ConnectForBackup(), time, MaxPageBytes, cancellation);
        var cluster = new RelayedCluster(store, () => node.Status!.Shards!, time, cancellation);
        var snapshot = new ExactSnapshot(cluster, folder);
        try
        {
            await snapshot.ReadAsync();
            return snapshot;
        }
        catch
        {
            snapshot.Dispose();
            throw;
        }
    }

    /// <inheritdoc cref="RdbEncoder"/>
    public string? Write(ExactSnapshot snapshot, Stream output, CancellationToken cancellation) =>
        encode(snapshot, output, isForValkey, cancellation);

    private static long MeasureFree(string folder)
    {
        try
        {
            return new DriveInfo(folder).AvailableFreeSpace;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return long.MaxValue;
        }
    }
}
