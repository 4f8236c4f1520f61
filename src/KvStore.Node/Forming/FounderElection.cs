using System.Text;
using KvStore.Core.Memory;
using KvStore.Core.Replication.Messages;

namespace KvStore.Node.Forming;

/// <summary>A node in no cluster, as it describes itself.</summary>
/// <param name="HasData">It has a complete copy of its group's data.</param>
/// <param name="Consent">A hash of the addresses with which it would found a new database; null if none.</param>
internal readonly record struct Candidate(bool HasData, ulong? Consent)
{
    /// <summary>It is a voter in the group of the node that hears it.</summary>
    public bool Votes { get; init; }

    /// <summary>It has said that it only waits for its turn.</summary>
    public bool MayFound { get; init; }
}

/// <summary>The best cluster that answers a node, but has not admitted it.</summary>
internal enum NearbyCluster
{
    None,
    Minority,
    Majority,

    /// <summary>It has another database, so a second cluster might not merge with it.</summary>
    Stranger,
}

/// <summary>The surroundings of a node in no cluster.</summary>
/// <param name="Listed">The addresses that the name resolves to, or the seeds and the last members.</param>
/// <param name="Voters">The number of voters in its group.</param>
internal sealed record FoundingView(IReadOnlyList<string> Listed, int Voters)
{
    public bool IsFirstSeed { get; init; }

    public NearbyCluster Cluster { get; init; }
}

/// <summary>
/// Decides whether a node in no cluster founds one. Pure. Nodes with data need only a majority of one group, since two
/// clusters of one database merge: their waits only make that rare. Two databases do not, so empty nodes must be
/// unanimous.
/// </summary>
/// <param name="self">This node's address.</param>
/// <param name="founders">As <see cref="DiscoverySettings.Founders"/>; null with seeds.</param>
internal sealed class FounderElection(string self, int? founders)
{
    /// <summary>How long an answer counts: several rounds, so that some may be lost.</summary>
    public const long FreshMs = 3000;

    /// <summary>Time to hear who else may found: a round of probes.</summary>
    public const long RestartMs = 500;

    /// <summary>More time for a node that has heard nobody yet, since its first connections are slow.</summary>
    public const long AloneMs = 2500;

    /// <summary>More time for a cluster without a majority to admit this node.</summary>
    public const long MinorityAdmissionMs = 2000;

    /// <summary>The same for one with another group's majority. A second cluster would interrupt either.</summary>
    public const long MajorityAdmissionMs = 3000;

    /// <summary>The same for a <see cref="NearbyCluster.Stranger"/>, such as a first seed on a new disk.</summary>
    public const long StrangerAdmissionMs = 10_000;

    /// <summary>Time for a running cluster to resolve the name and call nodes whose own answers omit it.</summary>
    public const long NewDatabaseMs = 12_000;

    /// <summary>The time that each node ahead of this one gets to found the cluster.</summary>
    public const long TurnMs = 1000;

    private readonly Dictionary<string, (Candidate Node, long HeardMs)> _heard = new(StringComparer.Ordinal);
    private bool _knowsDatabase;
    private (bool HasData, ulong? Consent, long SinceMs)? _eligible;
    private long _steppedMs;

    /// <summary>Why this node may not found a cluster, as of the last step; null if it may.</summary>
    public string? Obstacle { get; private set; }

    /// <summary>Whether it only waits for its turn.</summary>
    public bool MayFound => _eligible is not null;

    /// <summary>This node is in a cluster, so what it has heard is outdated.</summary>
    public void OnJoined()
    {
        _heard.Clear();
        _eligible = null;
    }

    /// <summary>A database exists. This process never consents to a new one, even if that one disappears.</summary>
    public void OnDatabase() => _knowsDatabase = true;

    /// <summary>Records a message from a running cluster. One without data may be about to found a database.</summary>
    public void OnCluster(string address, bool hasData)
    {
        _heard.Remove(address);
        _knowsDatabase |= hasData;
        if (_eligible is { HasData: false })
            _eligible = null;
    }

    /// <summary>Records a message from a node in no cluster, whether or not the name resolves to it.</summary>
    public void OnCandidate(string address, Candidate node, long nowMs)
    {
        _knowsDatabase |= node.HasData;
        if (_heard.Count < DiscoverySettings.MaxNodes || _heard.ContainsKey(address))
            _heard[address] = (node, nowMs);
    }

    /// <summary>The <see cref="Candidate.Consent"/> of this node, once it has found its folder empty.</summary>
    public ulong? ConsentTo(IEnumerable<string> listed) => founders is null or 0 || _knowsDatabase
        ? null
        : ByteHash.Of(Encoding.UTF8.GetBytes(string.Join(' ', listed.Order(StringComparer.Ordinal))), 0);

    /// <summary>Whether to found a cluster now. Call it every round.</summary>
    /// <param name="own">This node.</param>
    /// <param name="view">Its surroundings.</param>
    /// <param name="nowMs">The time, on a clock that is never set back.</param>
    public bool Step(Candidate own, FoundingView view, long nowMs)
    {
        foreach (var (address, (_, heardMs)) in _heard)
        {
            if (nowMs - heardMs > FreshMs)
                _heard.Remove(address);
        }
        var silent = view.Listed.FirstOrDefault(address => address != self && !_heard.ContainsKey(address));
        var isNoneRunning = silent is null && view.Cluster == NearbyCluster.None;
        Obstacle = view.IsFirstSeed && isNoneRunning ? null
            : own.HasData ? ObstacleToRestart(own, view.Voters, isNoneRunning)
            : founders is null ? "it has no complete data, so it waits for the first seed or a majority with data"
            : ObstacleToNewDatabase(own, view.Listed, silent);
        // Time in which this node was paused does not count.
        if (Obstacle is not null || (_eligible?.HasData, _eligible?.Consent) != (own.HasData, own.Consent)
            || nowMs - _steppedMs > FreshMs)
            _eligible = Obstacle is null ? (own.HasData, own.Consent, nowMs) : null;
        _steppedMs = nowMs;
        var isAlone = _heard.Count == 0 && (silent is not null || founders is not null);
        return nowMs - _eligible?.SinceMs >= WaitMs(own, view.Cluster, isAlone);
    }

    private long WaitMs(Candidate own, NearbyCluster cluster, bool isAlone)
    {
        if (!own.HasData && founders is not null)
            return NewDatabaseMs;
        // Voters of this group get their turn unasked, since a busy one is late to announce that it may found.
        var rank = _heard.Count(h => (h.Value.Node.MayFound || h.Value.Node.Votes)
            && (h.Value.Node.HasData == own.HasData ? string.CompareOrdinal(h.Key, self) < 0 : !own.HasData));
        return RestartMs + (rank * TurnMs) + cluster switch
        {
            NearbyCluster.Stranger => StrangerAdmissionMs,
            NearbyCluster.Majority => MajorityAdmissionMs,
            NearbyCluster.Minority => MinorityAdmissionMs,
            _ => isAlone ? AloneMs : 0,
        };
    }

    private string? ObstacleToRestart(Candidate own, int voters, bool isNoneRunning)
    {
        // Nodes on new disks count only if no address is left at which the cluster could be running.
        var present = _heard.Values.Select(static h => h.Node).Append(own).Count(node => node.Votes || isNoneRunning);
        return new Voters(voters).IsMajority(present)
            ? null
            : $"it needs a majority of {voters} voters and sees {present}";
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
