using KvStore.Core.Storage;
using KvStore.Migration.Errors;

namespace KvStore.Migration.Connections;

/// <summary>Finds how many databases a node has. It uses SELECT, because CONFIG is often denied or disabled.</summary>
internal static class DatabaseCount
{
    private static readonly string[] Absences = ["out of range", "not allowed in cluster mode"];

    /// <summary>Returns the number, and leaves database 0 selected, as it must be before.</summary>
    public static async Task<int> CountDatabasesAsync(this NodeConnection connection)
    {
        var (least, most) = (StorageKey.FirstDatabases, StorageKey.MaxDatabases);
        // Most nodes have no more than the first 16, so that is tried first.
        for (var tried = least; least < most; tried = (least + most) / 2)
            (least, most) = await HasAsync(connection, tried) ? (tried + 1, most) : (least, tried);
        return least;
    }

    /// <summary>The first 16 databases, and the others that may have keys. Database 0 stays selected.</summary>
    public static async Task<List<int>> ListDatabasesAsync(this NodeConnection connection)
    {
        int[] all = [.. Enumerable.Range(0, await connection.CountDatabasesAsync())];
        if (all.Length == StorageKey.FirstDatabases)
            return [.. all];
        // The commands are pipelined, so the empty ones cost no round trip.
        var areEmpty = await Task.WhenAll(all.Select(async database =>
            await Task.WhenAll(connection.SendAsync("SELECT", $"{database}"), connection.SendAsync("DBSIZE"))
                is [{ IsError: false }, { IsError: false, Integer: 0 }]));
        await SelectFirstAsync(connection);
        return [.. all.Where(database => database < StorageKey.FirstDatabases || !areEmpty[database])];
    }

    private static async Task SelectFirstAsync(NodeConnection connection)
    {
        if (await connection.SendAsync("SELECT", "0") is { IsError: true } refusal)
            throw new RefusedException(refusal);
    }

    // After any other error it is taken to exist, so that nobody skips it without a word.
    private static async Task<bool> HasAsync(NodeConnection connection, int database)
    {
        var reply = await connection.SendAsync("SELECT", $"{database}");
        if (reply.IsError)
            return !Array.Exists(Absences, text => $"{reply}".Contains(text, StringComparison.Ordinal));
        await SelectFirstAsync(connection);
        return true;
    }
}
