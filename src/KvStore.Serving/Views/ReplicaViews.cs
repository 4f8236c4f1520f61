using KvStore.Core.Replication;
using KvStore.Core.Storage;

namespace KvStore.Serving.Views;

/// <summary>The databases of a replica, as commands use them.</summary>
public sealed class ReplicaViews
{
    /// <summary>Shows <paramref name="replica"/>.</summary>
    public ReplicaViews(Replica replica, int databases = StorageKey.FirstDatabases)
    {
        ArgumentNullException.ThrowIfNull(replica);
        Databases = new(replica, databases);
    }

    /// <summary>The databases.</summary>
    public DatabaseViews Databases { get; }
}
