using KvStore.Migration.Errors;

namespace KvStore.Migration.Connections;

/// <summary>What time it is on the node, by whose clock keys expire.</summary>
internal static class NodeClock
{
    /// <summary>Unix milliseconds.</summary>
    public static async Task<long> AskAsync(NodeConnection connection)
    {
        var reply = await connection.SendAsync("TIME");
        // An operator's user may have only the commands for the data.
        if (reply.ToString().StartsWith("NOPERM", StringComparison.Ordinal)
            && (await connection.SendAsync("KVDATA", "IMPORT", "CHECK")).Find("time") is { } time)
            return time.Integer;
        var parts = reply.IsError ? throw new RefusedException(reply) : reply.Array(2);
        return long.TryParse(parts[0].ToString(), out var seconds) && long.TryParse(parts[1].ToString(), out var micros)
            ? (seconds * 1000) + (micros / 1000)
            : throw new NoConnectionException("invalid reply to TIME from the node");
    }
}
