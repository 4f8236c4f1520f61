using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Engine;
using KvStore.Engine.Seam;
using KvStore.Node.Replication;
using KvStore.Node.Shards;

namespace KvStore.Node.Healing;

/// <summary>Tells the engine's downing rule which members vote and are heard. Used on the store's turn.</summary>
internal sealed class MemberReport(INodeRuntime runtime, Replica replica)
{
    private const long IntervalMs = 500;

    private long _dueMs;

    public void Tick(long nowMs)
    {
        if (nowMs < _dueMs)
            return;
        _dueMs = nowMs + IntervalMs;
        var map = replica.Groups.Map;
        var nodes = KnownNodes().ToList();
        var nonVoters = MembersOf(nodes.Where(static node => !node.Votes));
        var unheard = MembersOf(nodes.Where(static node => !node.IsHeard));
        runtime.ReportMembers(
            member => VotesIn(member, map, nonVoters),
            member => unheard.Contains(PeerDirectory.Key(member.UniqueAddress)));
    }

    /// <summary>The members that are neither down nor exiting.</summary>
    public IReadOnlyList<MemberContact> Contacts(Cluster cluster, Func<Member, string> nameOf)
    {
        var (state, nodes) = (cluster.State, KnownNodes().ToList());
        var nonVoters = MembersOf(nodes.Where(static node => !node.Votes));
        var heard = MembersOf(nodes.Where(static node => node.IsHeard));
        return [
            .. state.Members.Where(static m => m.Status is not (MemberStatus.Down or MemberStatus.Exiting))
                .Select(m => new MemberContact(
                    nameOf(m) is { Length: > 0 } name ? name : $"{m.Address.Host}:{m.Address.Port}",
                    m.Address,
                    m.Status is MemberStatus.Up or MemberStatus.Leaving,
                    VotesIn(m, replica.Groups.Map, nonVoters),
                    state.Unreachable.Contains(m),
                    heard.Contains(PeerDirectory.Key(m.UniqueAddress)) || ActorEngine.HasSeenGossip(state, m.Address))),
        ];
    }

    private static HashSet<string> MembersOf(IEnumerable<KnownNode> nodes) =>
        nodes.Select(static node => node.Member).ToHashSet(StringComparer.Ordinal);

    // A member that has not been heard may be a voter. A group without slots has no clients to serve.
    private static string? VotesIn(Member member, SlotMap map, HashSet<string> nonVoters)
    {
        var group = GroupRoles.GroupOf(member.Roles);
        var serves = group != SlotMap.SpareGroup && (map.Lineage == 0 || !map[group].Owned.IsEmpty);
        return serves && !nonVoters.Contains(PeerDirectory.Key(member.UniqueAddress)) ? group : null;
    }

    private IEnumerable<KnownNode> KnownNodes()
    {
        var (groups, registry, settings) = (replica.Groups, replica.Status.Registry, replica.Administration.Settings);
        var voters = registry.Current.Where(static entry => entry.Votes).Concat(registry.ReservedVotes)
            .Select(static entry => entry.Name).ToHashSet(StringComparer.Ordinal);
        // The replica keeps its former member until the next one is up.
        var self = PeerDirectory.Key(runtime.Membership.Cluster.SelfUniqueAddress);
        yield return new(self, settings.Name, voters.Contains(settings.Name), IsHeard: true);
        foreach (var peer in replica.Status.Peers)
        {
            // New nodes have no registry yet, and must not hurry to down those that have the data.
            var votes = voters.Count == 0 ? peer.Ready : voters.Contains(peer.Name);
            yield return new(peer.Member, peer.Name, votes, Answers(peer.Replica));
        }
        if (!groups.IsActive)
            yield break;
        foreach (var node in groups.Nodes.Where(node => node.Group != groups.Name))
            yield return new(node.Member, node.Name, node.Is(NodeTraits.Voter), Answers(node.Replica));
    }

    // A deaf or very slow member still sends, and holds up the gossip as a dead one does.
    private bool Answers(IncarnationId node) => replica.Health.Of(node).Answers;

    private readonly record struct KnownNode(string Member, string Name, bool Votes, bool IsHeard);
}
