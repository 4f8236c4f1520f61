using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Engine.Seam;
using KvStore.Serving.Views;

namespace KvStore.Node.Healing;

/// <summary>
/// Merges the clusters that a split has left: decides when to probe, and whether a sighting proves that this node's
/// side is the smaller one. Used on the store's turn only.
/// </summary>
internal sealed class SplitHealing(
    Func<Cluster> current,
    IClusterFinder finder,
    IOutsideLine line,
    Replica replica,
    NodeEndpoints endpoints,
    ILoggingAdapter log)
{
    private readonly SplitWatch _watch = new();
    private long _lookAtMs;
    private long _probeAtMs;
    private UniqueAddress? _member;

    /// <summary>How many other clusters have answered lately; 0 but after a split.</summary>
    public int ClustersOutside => _watch.Others.Count;

    private OwnSide Own => field ??= new(current, replica, _watch);

    /// <inheritdoc cref="IClusterFinder.Obstacle"/>
    public string? JoinObstacle => finder.Obstacle;

    private SplitProbes Probes => field ??= new(current, finder, line, replica, _watch, Own);

    private SplitMoves Moves => field ??= new(current, finder, line, replica, _watch, Own, log);

    private SplitReport Report => field ??= new(_watch, Own, endpoints, log);

    // It never comes back, and to the members that have removed it, it would look like another cluster.
    private bool IsLeaving => current().SelfMember.Status is MemberStatus.Leaving or MemberStatus.Exiting;

    /// <inheritdoc cref="SplitWatch.OnLeaving"/>
    public void OnLeaving(UniqueAddress member) => _watch.OnLeaving(new(member.Address.ToString(), member.Uid));

    /// <summary>Time has passed.</summary>
    /// <param name="nowMs">On a clock that does not run backwards.</param>
    public void Tick(long nowMs)
    {
        // A founder calls at once, so that nobody else founds a cluster.
        var member = current().State.Members.IsEmpty ? null : current().SelfUniqueAddress;
        if (member != _member)
            (_member, _lookAtMs, _probeAtMs) = (member, 0, 0);
        if (nowMs < _lookAtMs || !line.IsOpen || IsLeaving)
            return;
        _lookAtMs = nowMs + SplitWatch.UrgentProbeIntervalMs;
        var isDue = nowMs >= _probeAtMs || _watch.Others.Any(static o => o.IsRecognised)
            || (replica.Groups.Name != SlotMap.SpareGroup && !Majorities.HasOwn(replica));
        if (!isDue && !Report.IsAnnounced && _watch.Others.Count == 0)
            return;
        var mine = Own.Picture();
        _watch.Tick(mine, nowMs);
        Report.Announce(mine);
        if (!isDue)
            return;
        _probeAtMs = nowMs + SplitWatch.ProbeIntervalMs;
        Probes.Send(mine);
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
                Moves.OnMove(move, outside.From, nowMs);
                break;
        }
        return true;
    }

    /// <inheritdoc cref="SplitMoves.Heal"/>
    public AdministrationAnswer Heal() => Moves.Heal();

    /// <summary>Appends the fields about other clusters.</summary>
    public void AppendInfo(InfoText info) => Report.AppendInfo(info);

    private void OnSighting(Sighting sighting, Address from, long nowMs)
    {
        var sender = from.ToString();
        var author = sighting.Picture.Members.FirstOrDefault(m => m.Address == sender, new(sender, Uid: 0));
        var theirs = sighting.Picture with { Author = author };
        var mine = Own.Picture();
        var isRecognised = Own.IsRecognised(theirs);
        finder.NoteCopy(from, theirs);
        if (mine.Members.Count == 0)
        {
            finder.OnSighting(sighting, from, isOwn: isRecognised || theirs.Members.Contains(Own.Self()), nowMs);
            return;
        }
        // A membership that is ending must not attract other nodes.
        if (Moves.IsMoving || IsLeaving || current().SelfMember.Status == MemberStatus.Down)
            return;
        var hasQuorum = Majorities.HasOwn(replica);
        if (_watch.OnSighting(mine, sighting with { Picture = theirs }, isRecognised, hasQuorum, nowMs)
            || MayMoveAtOnce(mine, theirs, isRecognised)
            || (sighting.IsAnswer && !isRecognised && FollowsApplicant(mine, theirs, from))
            || (Own.SeeksDonor && Sides.IsDonor(mine, sighting, isRecognised)))
        {
            // A majority moves as one. Any other node speaks only for itself: its peers may hear what it does not.
            if (hasQuorum)
                Moves.Send(mine, theirs, isAutomatic: true);
            else
                Moves.MoveTo(theirs);
            return;
        }
        if (!sighting.IsAnswer)
            line.Tell(from, new Sighting(mine with { Sees = _watch.Seen }, IsAnswer: true));
    }

    // Nodes that wait for a majority serve nobody, so they need no proof that their side is the smaller one.
    private bool MayMoveAtOnce(ClusterPicture mine, ClusterPicture theirs, bool isRecognised) =>
        replica.Administration.AwaitedMajority is not null
            && !(replica.Groups.IsActive && Majorities.LiveNodes(replica).Any(static n => n.Is(NodeTraits.Serving)))
            && Sides.IsLesser(mine, theirs) == true
            && theirs.Replicas.Count > mine.Replicas.Count
            && !theirs.Members.Any(mine.Members.Contains)
            && (isRecognised || replica.Status.Registry.Generation == 0);

    // A first seed on a new disk is a stranger to voters that founded a cluster before it could admit them.
    private bool FollowsApplicant(ClusterPicture mine, ClusterPicture theirs, Address from) =>
        finder.HasApplied(from)
            && !Own.SeeksDonor
            && mine.Replicas.Count <= 1
            && theirs.HasMajority == true
            && Sides.IsLesser(mine, theirs) == true;
}
