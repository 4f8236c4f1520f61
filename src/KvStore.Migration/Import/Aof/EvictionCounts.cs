using KvStore.Client;
using KvStore.Migration.Connections;
using KvStore.Migration.Import.Follow;

namespace KvStore.Migration.Import.Aof;

/// <summary>The keys that each reachable node has evicted. Any node's eviction deletes a key on all.</summary>
internal sealed class EvictionCounts
{
    private readonly Dictionary<string, long> _byNode = new(StringComparer.Ordinal);

    public static async Task<EvictionCounts> AskAsync(FollowTarget target)
    {
        var counts = new EvictionCounts();
        counts.Add("", await target.AskAsync("INFO", "stats"));
        var members = (await target.AskAsync("KVCLUSTER", "SHOW")).Find("members")?.Items ?? [];
        foreach (var name in members.Select(static member => member.Text("name")))
        {
            if (await target.Connection.SendAsync("KVCLUSTER", "ON", name, "INFO", "stats") is { IsError: false } info)
                counts.Add(name, info);
        }
        return counts;
    }

    public bool Exceed(EvictionCounts earlier) =>
        _byNode.Any(node => node.Value > earlier._byNode.GetValueOrDefault(node.Key));

    private void Add(string node, Reply info)
    {
        foreach (var field in info.ToString().Split('\n', StringSplitOptions.TrimEntries))
        {
            if (field.Split(':') is ["evicted_keys", var text] && ((KvValue)text).TryGetInteger(out var count))
                _byNode[node] = count;
        }
    }
}
