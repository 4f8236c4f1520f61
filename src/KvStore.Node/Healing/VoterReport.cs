using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Engine.Seam;
using KvStore.Node.Replication;
using KvStore.Node.Shards;

namespace KvStore.Node.Healing;

/// <summary>Tells the engine's downing rule which members vote. Used on the store's turn.</summary>
internal sealed class VoterReport(INodeRuntime runtime, Replica replica)
{
    private const long IntervalMs = 1000;

    private long _dueMs;

    public void Tick(long nowMs)
    {
        if (nowMs < _dueMs)
            return;
        _dueMs = nowMs + IntervalMs;
        var (map, status) = (replica.Groups.Map, replica.Status);
        var voters = status.Registry.Current.Where(static entry => entry.Votes).Select(static entry => entry.Name)
            .ToHashSet(StringComparer.Ordinal);
        List<(string Member, string Name, bool Votes)> known =
        [
            .. status.Peers.Select(static peer => (peer.Member, peer.Name))
                .Append((replica.Member, replica.Administration.Settings.Name))
                .Select(node => (node.Member, node.Name, voters.Contains(node.Name))),
            .. (replica.Groups.IsActive ? replica.Groups.Nodes : []).Where(node => node.Group != replica.Groups.Name)
                .Select(static node => (node.Member, node.Name, node.Is(NodeTraits.Voter))),
        ];
        var nonVoters = known.Where(static node => !node.Votes).Select(static node => node.Member)
            .ToHashSet(StringComparer.Ordinal);
        runtime.ReportVoters(
            member => VotesIn(member, map, nonVoters),
            known.Exists(node => replica.Upgrades.Of(node.Name) is { Newest: < ProtocolVersion.LastingFaults }));
    }

    // A member that has not been heard may be a voter. A group without slots has no clients to serve.
    private static string? VotesIn(Member member, SlotMap map, HashSet<string> nonVoters)
    {
        var group = GroupRoles.GroupOf(member.Roles);
        var serves = group != SlotMap.SpareGroup && (map.Lineage == 0 || !map[group].Owned.IsEmpty);
        return serves && !nonVoters.Contains(PeerDirectory.Key(member.UniqueAddress)) ? group : null;
    }
}
