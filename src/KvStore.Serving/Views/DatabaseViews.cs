using KvStore.Commands.Views;
using KvStore.Commands.Views.Shards;
using KvStore.Core.Replication;
using KvStore.Core.Storage;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Views;

/// <summary>
/// The databases of a replica, and which of them a client may use. The count of the client's own node applies, wherever
/// its commands run.
/// </summary>
/// <param name="replica">The replica.</param>
/// <param name="configured">The node's <c>kv.databases</c>.</param>
public sealed class DatabaseViews(Replica replica, int configured)
{
    private const string OutOfRange = "ERR DB index is out of range";

    // Each is made when it is first used.
    private IKeyspace?[] _views = new IKeyspace?[StorageKey.FirstDatabases];

    /// <summary>How many databases the commands of this node's clients may name.</summary>
    public int Usable { get; private set; } = configured;

    /// <summary>The view of a database, whose number is below <see cref="StorageKey.MaxDatabases"/>.</summary>
    public IKeyspace this[int database] =>
        _views is var views && (uint)database < (uint)views.Length && views[database] is { } view
            ? view
            : Open(database);

    /// <summary>
    /// Raises the count to include every database with keys, and returns it. So a smaller setting hides nothing from
    /// clients or from an export.
    /// </summary>
    public int Recount() => Usable = Math.Max(Usable, InCluster().LastOrDefault().Database + 1);

    /// <summary>Why a command may not name a database; null if it may.</summary>
    public string? RefusalOf(ClientSession session, long database) =>
        database >= 0 && database < (session.Remote?.Databases ?? Usable) ? null : OutOfRange;

    /// <summary>Why a connection's own SELECT fails; null if it does not.</summary>
    public string? RefusalOfSelect(int database) =>
        database >= 0 && (database < Usable || database < Recount()) ? null : OutOfRange;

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
