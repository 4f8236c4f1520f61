using KvStore.Client;

namespace KvStore.Migration.Connections;

/// <summary>Empties a cluster for a command that writes its keys again.</summary>
internal static class KeyFlush
{
    /// <summary>Removes all keys, but no search index. Returns the reply, which may be an error.</summary>
    public static async Task<Reply> FlushKeysAsync(this NodeConnection connection)
    {
        var reply = await connection.SendAsync("FLUSHALL", "KEEPINDEXES");

        // Before protocol 16 there is neither the option nor an index.
        return reply.ToString() == "ERR syntax error" ? await connection.SendAsync("FLUSHALL") : reply;
    }
}
