using KvStore.Commands.Views;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Membership;
using KvStore.Core.Replication.Messages;
using KvStore.Engine.Seam;
using KvStore.Node.Replication;
using KvStore.Node.Shards;

namespace KvStore.Node.Healing;

/// <summary>
/// Makes one of two clusters that a split has left: asks those outside while a registered replica is away, tells the
/// operator, and moves this node when its side is provably the lesser, or an operator has said so. Used on the store's
/// turn only.
/// </summary>
internal sealed class SplitHealing(
    Func<Cluster> current,
    IClusterFinder finder,
    IOutsideLine line,
    Replica replica,
    NodeEndpoints endpoints,
    ILoggingAdapter log)
{
    /// <summary>
    /// Addresses asked in one round; where there are more, they take turns. One that answers says where all of its
    /// cluster are, and each node asks.
    /// </summary>
    private const int MaxProbes = 16;

    private const string NotOfThisDatabase = "it is a different database or was forgotten, so merging the clusters discards one side's data";

    private readonly SplitWatch _watch = new();
    private long _lookAtMs;
    private long _probeAtMs;
    private int _nextTarget;
    private UniqueAddress? _member;
    private UniqueAddress? _moved;
    private bool _isAnnounced;

    /// <summary>How many other clusters have answered lately; 0 but after a split.</summary>
    public int ClustersOutside => _watch.Others.Count;

    private bool SeeksDonor => replica.Persistence is { NeedsDonor: true, IsRecovering: true };

    /// <summary>Time has passed.</summary>
    /// <param name="nowMs">On a clock that does not run backwards.</param>
    public void Tick(long nowMs)
    {
        // A founder calls at once, so that nobody else founds a cluster.
        var member = current().State.Members.IsEmpty ? null : current().SelfUniqueAddress;
        if (member != _member)
            (_member, _lookAtMs, _probeAtMs) = (member, 0, 0);
        if (nowMs < _lookAtMs || !line.IsOpen)
            return;
        _lookAtMs = nowMs + SplitWatch.UrgentProbeIntervalMs;
        var isDue = nowMs >= _probeAtMs || _watch.Others.Any(static o => o.IsRecognised)
            || (replica.Groups.Name != SlotMap.SpareGroup && !Majorities.HasOwn(replica));
        if (!isDue && !_isAnnounced && _watch.Others.Count == 0)
            return;
        var mine = Picture();
        _watch.Tick(mine, nowMs);
        Announce(mine);
        if (!isDue)
            return;
        _probeAtMs = nowMs + SplitWatch.ProbeIntervalMs;
        Probe(mine);
    }

    /// <summary>
    /// A message of another cluster's node, or of one that moves with this; false when it is nothing of the kind.
    /// </summary>
    /// <param name="message">What the actor received.</param>
    /// <param name="nowMs">As for <see cref="Tick"/>.</param>
    public bool Receive(object message, long nowMs)
    {
        if (line.Read(message) is not { } outside)
            return false;
        switch (HealingCodec.TryDecode(outside.Content))
        {
            case Sighting sighting:
                OnSighting(sighting, outside.From, nowMs);
                break;
            case Move move:
                OnMove(move, outside.From, nowMs);
                break;
        }
        return true;
    }

    /// <summary>
    /// Has the nodes of every cluster but the greatest join that one, whether it is proven to be or not.
    /// </summary>
    public AdministrationAnswer Heal()
    {
        if (!line.IsOpen)
            return AdministrationAnswer.Refused(
                "heal needs kv.cluster.transport = kvstore; restart the nodes of the smaller cluster instead");
        var mine = Picture();
        if (mine.Members.Count == 0)
            return AdministrationAnswer.Refused("this node is not in a cluster; it is already trying to join one");
        if (_watch.Others.Count == 0)
            return AdministrationAnswer.Refused(
                $"no other cluster was found; while a replica is away or forgotten, this node probes for one every {SplitWatch.ProbeIntervalMs / 1000} seconds");
        ClusterPicture[] all = [mine, .. _watch.Others.Select(static o => o.Picture)];
        var greatest = Sides.Greatest(all);
        ClusterPicture[] lesser = [.. all.Where(side => side != greatest)];
        // Its own last: from then on this node is in no cluster.
        foreach (var side in lesser.OrderBy(side => side == mine))
            Send(side, greatest, isAutomatic: false);
        var moving = lesser.Sum(static side => side.Members.Count);
        var warning = _watch.Others.Any(other => !IsRecognised(other.Picture)) ? "; " + NotOfThisDatabase : "";
        return AdministrationAnswer.Done(
            $"{moving} {(moving == 1 ? "node" : "nodes")} ({string.Join(", ", lesser.Select(Places))}) told to join the cluster of {greatest.Members.Count} ({Places(greatest)}){warning}");
    }

    /// <summary>What INFO says of it.</summary>
    public void AppendInfo(InfoText info)
    {
        info.Field("clusters_outside", ClustersOutside);
        var index = 0;
        var mine = _watch.Others.Count == 0 ? null : Picture();
        foreach (var other in _watch.Others)
        {
            var picture = other.Picture;
            info.Field(
                $"outside{index++}",
                $"members={picture.Members.Count},replicas={picture.Replicas.Count},registered_here={Registered(picture).Count},this_side={Side(mine!, picture)},agreed={(other.AgreedSinceMs is null ? "no" : "yes")},addresses={Places(picture).Replace(", ", " ", StringComparison.Ordinal)}");
        }
    }

    private static string Side(ClusterPicture mine, ClusterPicture theirs) => Sides.IsLesser(mine, theirs) switch
    {
        true => "gives_way",
        false => "stays",
        null => "undecided",
    };

    private static string Places(ClusterPicture picture) =>
        string.Join(
            ", ",
            picture.Members.Select(static m => m.Address[(m.Address.IndexOf('@', StringComparison.Ordinal) + 1)..]));

    private ClusterPicture Picture()
    {
        var state = current().State;
        PicturedMember[] members = [.. state.Members
            .Select(static m => new PicturedMember(m.Address.ToString(), m.UniqueAddress.Uid))
            .OrderBy(static m => m.Address, StringComparer.Ordinal).ThenBy(static m => m.Uid)];
        // All nodes of a cluster must draw the same picture, and of other groups they know only the heartbeats.
        var hasGroups = state.Members.Any(static m => GroupRoles.GroupOf(m.Roles) != SlotMap.DefaultGroup);
        var replicas = hasGroups
            ? LiveNodes().Select(static n => n.ReplicaId)
            : replica.Status.Registry.Current.Where(e => Majorities.IsHeard(replica, e))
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
        return new ClusterPicture(members, isSettled, live, hasGroups ? 0 : since, _watch.Seen)
        {
            Lineage = replica.Groups.Map.Lineage,
            HasMajority = Majorities.HasAny(replica),
            Author = Self(),
        };
    }

    private PicturedMember Self()
    {
        var self = current().SelfUniqueAddress;
        return new PicturedMember(self.Address.ToString(), self.Uid);
    }

    // Such a member may have lost its Welcome, or a new process at its address may be in another cluster.
    private IEnumerable<Address> SilentMembers()
    {
        var heard = LiveNodes().Select(static n => n.Member)
            .Append(PeerDirectory.Key(current().SelfUniqueAddress))
            .ToHashSet(StringComparer.Ordinal);
        return current().State.Members
            .Where(m => !heard.Contains(PeerDirectory.Key(m.UniqueAddress)))
            .Select(static m => m.Address);
    }

    private IEnumerable<NodeHeartbeat> LiveNodes() => Majorities.LiveNodes(replica);

    private bool IsRecognised(ClusterPicture theirs) =>
        Registered(theirs).Count > 0 || (theirs.Lineage != 0 && theirs.Lineage == replica.Groups.Map.Lineage);

    private List<RegisteredReplica> Registered(ClusterPicture theirs) =>
        [
            .. replica.Status.Registry.Entries.Where(static entry => !entry.Forgotten || entry.IsForgottenByVote)
                .Where(entry => theirs.Replicas.Contains(entry.ReplicaId.Value))
                .OrderBy(static entry => entry.Name, StringComparer.Ordinal),
        ];

    private void OnSighting(Sighting sighting, Address from, long nowMs)
    {
        var sender = from.ToString();
        var author = sighting.Picture.Members.FirstOrDefault(m => m.Address == sender, new(sender, Uid: 0));
        var theirs = sighting.Picture with { Author = author };
        var mine = Picture();
        var isRecognised = IsRecognised(theirs);
        finder.NoteCopy(from, theirs);
        if (mine.Members.Count == 0)
        {
            finder.OnSighting(sighting, from, isOwn: isRecognised || theirs.Members.Contains(Self()), nowMs);
            return;
        }
        // A membership that is ending must not attract other nodes.
        if (_moved == current().SelfUniqueAddress || current().SelfMember.Status == MemberStatus.Down)
            return;
        var hasQuorum = Majorities.HasOwn(replica);
        if (_watch.OnSighting(mine, sighting with { Picture = theirs }, isRecognised, hasQuorum, nowMs)
            || MayMoveAtOnce(mine, theirs, isRecognised)
            || (sighting.IsAnswer && !isRecognised && FollowsApplicant(mine, theirs, from))
            || (SeeksDonor && Sides.IsDonor(mine, sighting, isRecognised)))
        {
            // A majority moves as one. Any other node speaks only for itself: its peers may hear what it does not.
            if (hasQuorum)
                Send(mine, theirs, isAutomatic: true);
            else
                MoveTo(theirs);
            return;
        }
        if (!sighting.IsAnswer)
            Tell(from, new Sighting(mine with { Sees = _watch.Seen }, IsAnswer: true));
    }

    // Nodes that wait for a majority serve nobody, so they need no proof that their side is the smaller one.
    private bool MayMoveAtOnce(ClusterPicture mine, ClusterPicture theirs, bool isRecognised) =>
        replica.Administration.AwaitedMajority is not null
            && !(replica.Groups.IsActive && LiveNodes().Any(static n => n.Is(NodeTraits.Serving)))
            && Sides.IsLesser(mine, theirs) == true
            && theirs.Replicas.Count > mine.Replicas.Count
            && !theirs.Members.Any(mine.Members.Contains)
            && (isRecognised || replica.Status.Registry.Generation == 0);

    // A first seed on a new disk is a stranger to voters that founded a cluster before it could admit them.
    private bool FollowsApplicant(ClusterPicture mine, ClusterPicture theirs, Address from) =>
        finder.HasApplied(from)
            && !SeeksDonor
            && mine.Replicas.Count <= 1
            && theirs.HasMajority == true
            && Sides.IsLesser(mine, theirs) == true;

    private void OnMove(Move move, Address from, long nowMs)
    {
        if (!move.Who.Contains(Self()) || !_watch.Obeys(move, Majorities.HasOwn(replica), nowMs))
            return;
        var to = AddressesOf(move.To);
        if (to.Count == 0)
            return;
        log.Warning(
            "{0} reports that this node is in the smaller of two clusters: joining the other at {1}",
            from,
            string.Join(", ", to));
        JoinInstead(to);
    }

    // No address is asked while all replicas are live: none can be elsewhere then. A forgotten one may be, and may have
    // forgotten these. So may a whole other group. Discovered nodes are always asked, since they may not see this one.
    private void Probe(ClusterPicture mine)
    {
        var isNobodyMissing =
            replica.Administration.AwaitedMajority is null
                && !replica.Persistence.NeedsDonor
                && !replica.Groups.IsActive
                && mine.IsSettled
                && replica.Status.Replicas.All(static r => r.State == ReplicaState.Live);
        if (mine.Members.Count == 0 || (isNobodyMissing && !finder.UsesDiscovery))
            return;
        Address[] targets = [.. (isNobodyMissing ? [] : line.RemovedAddresses)
            .Concat(finder.Contacts)
            .Concat(AddressesOf(_watch.Others.SelectMany(static o => o.Picture.Members).Select(static m => m.Address)))
            .Distinct()
            .Where(address => !mine.Members.Any(m => m.Address == address.ToString()))
            .Concat(SilentMembers())];
        var count = Math.Min(targets.Length, MaxProbes);
        for (var i = 0; i < count; i++)
            Tell(targets[(_nextTarget + i) % targets.Length], new Sighting(mine, IsAnswer: false));
        _nextTarget = targets.Length == 0 ? 0 : (_nextTarget + count) % targets.Length;
    }

    private void Send(ClusterPicture lesser, ClusterPicture greater, bool isAutomatic)
    {
        string[] to = [.. greater.Members.Select(static m => m.Address)];
        var self = current().SelfAddress.ToString();
        foreach (var address in AddressesOf(lesser.Members.Select(static m => m.Address).Where(address => address != self)))
            Tell(address, new Move(lesser.Members, to) { IsAutomatic = isAutomatic });
        if (lesser.Author == Self())
            MoveTo(greater);
    }

    private void MoveTo(ClusterPicture greater)
    {
        log.Warning(
            "this node is in the smaller of two clusters: joining the other ({0} members) at {1}",
            greater.Members.Count,
            Places(greater));
        JoinInstead(AddressesOf(greater.Members.Select(static m => m.Address)));
    }

    private void JoinInstead(List<Address> others)
    {
        // A node that is leaving does not come back.
        if (current().SelfMember.Status is MemberStatus.Leaving or MemberStatus.Exiting
            || others.TrueForAll(address => address == current().SelfAddress))
            return;
        _moved = current().SelfUniqueAddress;
        finder.OnMove();
        line.JoinInstead(others);
    }

    private void Tell(Address to, HealingMessage message)
    {
        if (HealingCodec.TryEncode(message) is { } bytes)
            line.Tell(to, bytes);
    }

    // What is no address of this system comes from somewhere else.
    private List<Address> AddressesOf(IEnumerable<string> texts)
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

    private void Announce(ClusterPicture mine)
    {
        if (_watch.Others.Count == 0)
        {
            if (_isAnnounced)
                log.Info("the other cluster is no longer detected");
            _isAnnounced = false;
            return;
        }
        if (_isAnnounced)
            return;
        _isAnnounced = true;
        var theirs = _watch.Others[0].Picture;
        var known = Registered(theirs);
        var theirData = known.Count == 0
            ? "with other groups of this database"
            : $"with the replicas {string.Join(", ", known.Select(static r => r.Name))}";
        var gateway = endpoints.Gateway?.ToString() ?? "a node's gateway";
        log.Warning(
            "{0} members at {1} are running outside this cluster of {2}, {3}",
            theirs.Members.Count,
            Places(theirs),
            mine.Members.Count,
            !IsRecognised(theirs)
                ? $"and none of their replicas is registered here: {NotOfThisDatabase}. To merge them anyway: kv cluster heal --at {gateway}"
                : $"{theirData}: the cluster has split in two. "
                    + $"If they do not merge within a minute: kv cluster heal --at {gateway}");
    }
}
