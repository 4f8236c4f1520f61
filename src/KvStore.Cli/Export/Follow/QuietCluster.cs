using KvStore.Client;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Follow;
using KvStore.Migration.Import.Redis;

namespace KvStore.Cli.Export.Follow;

/// <summary>Watches a cluster that must take no writes. Its expiry is no write, but its eviction is.</summary>
internal sealed class QuietCluster : IQuietSource
{
    private readonly SortedSet<int> _databases = [];
    private string _cursor = "";

    private QuietCluster(SourceNode node) => Node = node;

    public SourceNode Node { get; }

    public long NowMs { get; private set; }

    public bool HasEvicted => false;

    /// <summary>The databases that have had keys at a check.</summary>
    public IReadOnlySet<int> Databases => _databases;

    public SourcePosition Position => new(_cursor);

    public static async Task<QuietCluster> StartAsync(SourceNode node)
    {
        var cluster = new QuietCluster(node);
        cluster._cursor = await cluster.EndOfLogAsync();
        await cluster.FindDatabasesAsync();
        return cluster;
    }

    /// <summary>Whether a key has changed since the last call.</summary>
    public async Task<bool> TookWritesAsync()
    {
        NowMs = await Node.NowMsAsync();
        var end = await EndOfLogAsync();
        if (Position.HasReached(new(end)))
            return false;
        // The log also has records that change no key.
        await FindDatabasesAsync();
        foreach (var database in _databases)
        {
            if (await HasChangedAsync(database, new(end)))
                return true;
        }
        _cursor = end;
        return false;
    }

    public async Task RequireAsync()
    {
        if (await TookWritesAsync())
        {
            throw new FailedException(
                "not safe to switch: the source still takes writes, merges those of a node, or is moving slots");
        }
    }

    // The read makes each group's replica catch up with its leader.
    private async Task<string> EndOfLogAsync()
    {
        await Node.AskAsync("DBSIZE");
        return await Node.EndOfLogAsync();
    }

    private async Task FindDatabasesAsync()
    {
        // INFO is current only for the node's own group.
        if (Position.Generations.Count() == 1)
        {
            _databases.UnionWith(await Node.UsedDatabasesAsync());
            return;
        }
        var selected = Node.Selected;
        _databases.UnionWith((await Node.DatabasesAsync(only: null)).Select(static found => found.Database));
        await Node.SelectAsync(selected);
    }

    private async Task<bool> HasChangedAsync(int database, SourcePosition end)
    {
        var selected = Node.Selected;
        // A cursor that stays the same is at the end of the log too.
        for (var (cursor, previous) = (_cursor, ""); cursor != previous && !new SourcePosition(cursor).HasReached(end);)
        {
            var page = (await Node.SendAllAsync([(database, (KvValue[])["KVWATCH", "", cursor])]))[0];
            if (Servers.IsReset(page) || Node.Check(page, "KVWATCH").Items[2].Items.Count > 0)
                return true;
            (cursor, previous) = ($"{page.Items[0]}", cursor);
        }
        await Node.SelectAsync(selected);
        return false;
    }
}
