using KvStore.Core.Replication;
using KvStore.Core.Storage;

namespace KvStore.Commands.Views;

/// <summary>The databases of a replica, as commands use them.</summary>
public sealed class ReplicaViews
{
    /// <summary>Shows <paramref name="replica"/>.</summary>
    public ReplicaViews(Replica replica)
    {
        ArgumentNullException.ThrowIfNull(replica);
        Databases =
        [
            .. Enumerable.Range(0, StorageKey.Databases).Select(database => new DatabaseView(replica.Data, database)),
        ];
    }

    /// <summary>The databases, from 0 to 15.</summary>
    public IReadOnlyList<IKeyspace> Databases { get; }
}
