using KvStore.Commands.Views.Shards;
using KvStore.Core.Replication;
using KvStore.Core.Storage;

namespace KvStore.Commands.Views;

/// <summary>The databases of a replica. The view of each is made when it is first used.</summary>
/// <param name="replica">The replica.</param>
/// <param name="configured">The node's <c>kv.databases</c>.</param>
public sealed class DatabaseViews(Replica replica, int configured)
{
    private IKeyspace?[] _views = new IKeyspace?[StorageKey.FirstDatabases];

    /// <summary>The node's <c>kv.databases</c>.</summary>
    public int Configured => configured;

    /// <summary>The view of a database, whose number is below <see cref="StorageKey.MaxDatabases"/>.</summary>
    public IKeyspace this[int database] =>
        _views is var views && (uint)database < (uint)views.Length && views[database] is { } view
            ? view
            : Open(database);

    /// <summary>
    /// How many databases clients have under a setting. It includes every database with keys, so that a smaller setting
    /// hides nothing from them or from an export.
    /// </summary>
    public int CountUnder(int setting) => Math.Max(setting, InCluster().LastOrDefault().Database + 1);

    /// <summary>The databases with keys, in ascending order. Other groups count as they last reported.</summary>
    public IEnumerable<DatabaseCounts> InCluster() => !replica.Groups.IsRouting
        ? replica.Data.UsedDatabases()
        : ShardStatus.Of(replica).OtherGroups.SelectMany(static group => group.Databases)
            .Concat(replica.Data.UsedDatabases())
            .GroupBy(static counts => counts.Database, static (database, parts) => new DatabaseCounts
            {
                Database = database,
                Keys = parts.Sum(static part => part.Keys),
                Expiring = parts.Sum(static part => part.Expiring),
            })
            .OrderBy(static counts => counts.Database);

    private IKeyspace Open(int database)
    {
        if (database >= _views.Length)
            Array.Resize(ref _views, StorageKey.MaxDatabases);
        return _views[database] = new DatabaseView(replica.Data, database);
    }
}
