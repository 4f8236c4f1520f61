using KvStore.Migration.Connections;

namespace KvStore.Cli.Groups;

/// <summary>A node that stays away leaves the list of members, but its replica remains registered.</summary>
internal static class AwayReplicas
{
    /// <summary>The names of those in a node's group, except the given ones. Empty if the user may not ask.</summary>
    public static async Task<List<string>> FindAsync(NodeConnection connection, IEnumerable<string> except) =>
    [
        .. (await connection.SendAsync("KVDATA", "REPLICAS")).Items
            .Where(static replica => replica.Text("state") == "away")
            .Select(static replica => replica.Text("name"))
            .Except(except, StringComparer.Ordinal),
    ];
}
