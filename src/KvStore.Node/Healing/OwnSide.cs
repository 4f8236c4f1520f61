using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Node.Replication;

namespace KvStore.Node.Healing;

/// <summary>Describes this node's cluster, and recognises the replicas and addresses of another.</summary>
internal sealed class OwnSide(Func<Cluster> current, Replica replica, SplitWatch watch)
{
    public bool SeeksDonor => replica.Persistence is { NeedsDonor: true, IsRecovering: true };

    public ClusterPicture Picture()
    {
        var state = current().State;
        PicturedMember[] members = [.. state.Members
            .Select(static m => new PicturedMember(m.Address.ToString(), m.UniqueAddress.Uid))
            .OrderBy(static m => m.Address, StringComparer.Ordinal).ThenBy(static m => m.Uid)];
        // All nodes of a cluster must draw the same picture, and of other groups they know only the heartbeats.
        var hasGroups = state.Members.Any(static m => GroupRoles.GroupOf(m.Roles) != SlotMap.DefaultGroup);
        var replicas = hasGroups
            ? Majorities.LiveNodes(replica).Select(static n => n.ReplicaId)
            : replica.Status.Registry.Current.Where(e => Majorities.IsPresent(replica, e))
                .Select(static e => e.ReplicaId);
        // The peers know the folder's id, even if its own registry is unreadable.
        if (SeeksDonor)
            replicas = replicas.DefaultIfEmpty(replica.Persistence.Folder);
        ulong[] live = [.. replicas.Select(static id => id.Value).Order()];
        var isSettled = state.Unreachable.IsEmpty
            && members.Length == live.Length
            && state.Members.All(static m => m.Status == MemberStatus.Up);
        var since = replica.Status.Peers.Where(static p => p.Reachable)
            .Select(static p => p.StartedMs)
            .Append(replica.Status.StartedMs)
            .Min();
        return new ClusterPicture(members, isSettled, live, hasGroups ? 0 : since, watch.Seen)
        {
            Lineage = replica.Groups.Map.Lineage,
            HasMajority = Majorities.HasAny(replica),
            Author = Self(),
        };
    }

    public PicturedMember Self()
    {
        var self = current().SelfUniqueAddress;
        return new PicturedMember(self.Address.ToString(), self.Uid);
    }

    public bool IsRecognised(ClusterPicture theirs) =>
        Registered(theirs).Count > 0 || (theirs.Lineage != 0 && theirs.Lineage == replica.Groups.Map.Lineage);

    public List<RegisteredReplica> Registered(ClusterPicture theirs) =>
        [
            .. replica.Status.Registry.Entries.Where(static entry => !entry.Forgotten || entry.IsForgottenByVote)
                .Where(entry => theirs.Replicas.Contains(entry.ReplicaId.Value))
                .OrderBy(static entry => entry.Name, StringComparer.Ordinal),
        ];

    // What is no address of this system comes from somewhere else.
    public List<Address> AddressesOf(IEnumerable<string> texts)
    {
        var self = current().SelfAddress;
        var addresses = new List<Address>();
        foreach (var text in texts)
        {
            if (Address.TryParse(text, out Address? address)
                && address.Protocol == self.Protocol
                && address.System == self.System
                && address.Port is > 0)
                addresses.Add(address);
        }
        return addresses;
    }
}
