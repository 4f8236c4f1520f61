using System.Text;
using KvStore.Core.Memory;

namespace KvStore.Node.Forming;

/// <summary>A node in no cluster, as it describes itself.</summary>
/// <param name="HasData">It has a complete copy of its group's data.</param>
/// <param name="Consent">A hash of the addresses with which it would found a new database; null if none.</param>
internal readonly record struct Candidate(bool HasData, ulong? Consent);

/// <summary>
/// Decides whether a node that has discovered no cluster founds one. Pure. Nodes with data need only a majority, since
/// two clusters of one database merge. Two databases do not, so empty nodes must be unanimous.
/// </summary>
/// <param name="self">This node's address.</param>
/// <param name="founders">As <see cref="DiscoverySettings.Founders"/>.</param>
internal sealed class FounderElection(string self, int founders)
{
    /// <summary>How long an answer counts: three rounds, so that one may be lost.</summary>
    public const long FreshMs = 3000;

    /// <summary>Time for a node with data to hear of a cluster that another has just founded.</summary>
    public const long RestartMs = 3000;

    /// <summary>Time for a running cluster to resolve the name and call nodes whose own answers omit it.</summary>
    public const long NewDatabaseMs = 12_000;

    /// <summary>The time that each lower address with data gets to found the cluster; it needs a few seconds.</summary>
    public const long TurnMs = 30_000;

    private readonly Dictionary<string, (Candidate Node, long HeardMs)> _heard = new(StringComparer.Ordinal);
    private bool _knowsDatabase;
    private (Candidate As, long SinceMs)? _elected;
    private long? _majoritySinceMs;
    private long _steppedMs;

    /// <summary>Why the last step did not elect this node; null if it only waits for the result to last.</summary>
    public string? Obstacle { get; private set; }

    /// <summary>A database exists. This process never consents to a new one, even if that one disappears.</summary>
    public void OnDatabase() => _knowsDatabase = true;

    /// <summary>Records a message from a running cluster. One without data may be about to found a database.</summary>
    public void OnCluster(bool hasData)
    {
        _knowsDatabase |= hasData;
        if (_elected is { As.HasData: false })
            _elected = null;
    }

    /// <summary>Records a message from a node in no cluster, whether or not the name resolves to it.</summary>
    public void OnCandidate(string address, Candidate node, long nowMs)
    {
        _knowsDatabase |= node.HasData;
        if (_heard.Count < DiscoverySettings.MaxNodes || _heard.ContainsKey(address))
            _heard[address] = (node, nowMs);
    }

    /// <summary>The <see cref="Candidate.Consent"/> of this node, once it has found its folder empty.</summary>
    public ulong? ConsentTo(IEnumerable<string> listed) => founders == 0 || _knowsDatabase
        ? null
        : ByteHash.Of(Encoding.UTF8.GetBytes(string.Join(' ', listed.Order(StringComparer.Ordinal))), 0);

    /// <summary>Whether to found a cluster now. Call it every round in which no cluster is in sight.</summary>
    /// <param name="own">This node.</param>
    /// <param name="listed">The addresses that the name resolves to.</param>
    /// <param name="voters">The number of voters in this node's group.</param>
    /// <param name="nowMs">The time, on a clock that is never set back.</param>
    public bool Step(Candidate own, IReadOnlyList<string> listed, int voters, long nowMs)
    {
        foreach (var (address, (_, heardMs)) in _heard)
        {
            if (nowMs - heardMs > FreshMs)
                _heard.Remove(address);
        }
        var silent = listed.FirstOrDefault(address => address != self && !_heard.ContainsKey(address));
        Obstacle = own.HasData ? ObstacleToRestart(silent, voters, nowMs) : ObstacleToNewDatabase(own, listed, silent);
        // Time in which this node was paused, or saw a cluster, does not count.
        if (Obstacle is not null || _elected?.As != own || nowMs - _steppedMs > FreshMs)
            _elected = Obstacle is null ? (own, nowMs) : null;
        _steppedMs = nowMs;
        return nowMs - _elected?.SinceMs >= (own.HasData ? RestartMs : NewDatabaseMs);
    }

    private string? ObstacleToRestart(string? silent, int voters, long nowMs)
    {
        string[] withData = [.. _heard.Where(static h => h.Value.Node.HasData).Select(static h => h.Key)];
        // Nodes on new disks count only if no address is left at which the cluster could be running.
        var present = 1 + (silent is null ? _heard.Count : withData.Length);
        if (present <= voters / 2)
        {
            _majoritySinceMs = null;
            return $"it needs a majority of {voters} voters and sees {present}";
        }
        if (_majoritySinceMs is null || nowMs - _steppedMs > FreshMs)
            _majoritySinceMs = nowMs;
        // A lower address may never see a majority, because its registry is stale.
        var rank = withData.Count(address => string.CompareOrdinal(address, self) < 0);
        return nowMs - _majoritySinceMs < rank * TurnMs ? Lower(withData) : null;
    }

    private string? ObstacleToNewDatabase(Candidate own, IReadOnlyList<string> listed, string? silent)
    {
        if (_knowsDatabase)
            return "a database exists, so it waits for a node with a complete copy";
        if (own.Consent is null)
            return founders == 0 ? "it has no data, and kv.discovery.founders is 0" : "it is reading its data folder";
        if (!listed.Contains(self, StringComparer.Ordinal))
            return $"its own address, {self}, is not among them";
        if (listed.Count < founders)
            return $"a new database needs {founders} nodes (kv.discovery.founders)";
        if (silent is not null)
            return $"{silent} does not answer (check that it runs, its secret and its certificate)";
        return _heard.FirstOrDefault(h => h.Value.Node.Consent != own.Consent).Key is { } dissenter
            ? $"{dissenter} resolves other addresses, or does not agree to a new database"
            : Lower(listed);
    }

    private string? Lower(IEnumerable<string> others) =>
        others.Append(self).Min(StringComparer.Ordinal) is var lowest && lowest != self
            ? $"it waits for {lowest} to found the cluster"
            : null;
}
