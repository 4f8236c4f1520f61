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

    /// <summary>Runs work that blocks, since a node's actors share the thread pool with it.</summary>
    public static Task<T> OffThePoolAsync<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Copies all groups into temporary files in a folder. The caller disposes the result.</summary>
    public async Task<ExactSnapshot> ReadAsync(string folder, CancellationToken cancellation)
    {
        if (node is not { Local: { } gateway, Status.Shards: not null })
            throw new BackupException("this node has not started yet");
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
}
