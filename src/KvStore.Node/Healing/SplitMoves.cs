using KvStore.Core.Replication;
using KvStore.Engine.Seam;
using KvStore.Serving.Views;

namespace KvStore.Node.Healing;

/// <summary>Moves this node, or all nodes of a cluster, into another cluster.</summary>
internal sealed class SplitMoves(
    Func<Cluster> current,
    IClusterFinder finder,
    IOutsideLine line,
    Replica replica,
    SplitWatch watch,
    OwnSide own,
    ILoggingAdapter log)
{
    private UniqueAddress? _moved;

    /// <summary>Whether this node has given up its present membership.</summary>
    public bool IsMoving => _moved == current().SelfUniqueAddress;

    /// <summary>
    /// Has the nodes of every cluster but the greatest join that one, whether it is proven to be or not.
    /// </summary>
    public AdministrationAnswer Heal()
    {
        if (!line.IsOpen)
            return AdministrationAnswer.Refused(
                "heal needs kv.cluster.transport = kvstore; restart the nodes of the smaller cluster instead");
        var mine = own.Picture();
        if (mine.Members.Count == 0)
            return AdministrationAnswer.Refused("this node is not in a cluster; it is already trying to join one");
        if (watch.Others.Count == 0)
            return AdministrationAnswer.Refused(
                $"no other cluster was found; while a replica is away or forgotten, this node probes for one every {SplitWatch.ProbeIntervalMs / 1000} seconds");
        ClusterPicture[] all = [mine, .. watch.Others.Select(static o => o.Picture)];
        var greatest = Sides.Greatest(all);
        ClusterPicture[] lesser = [.. all.Where(side => side != greatest)];
        // Its own last: from then on this node is in no cluster.
        foreach (var side in lesser.OrderBy(side => side == mine))
            Send(side, greatest, isAutomatic: false);
        var moving = lesser.Sum(static side => side.Members.Count);
        var warning = watch.Others.Any(other => !own.IsRecognised(other.Picture))
            ? "; " + SplitReport.NotOfThisDatabase
            : "";
        return AdministrationAnswer.Done(
            $"{moving} {(moving == 1 ? "node" : "nodes")} ({string.Join(", ", lesser.Select(static side => side.Places))}) told to join the cluster of {greatest.Members.Count} ({greatest.Places}){warning}");
    }

    public void OnMove(Move move, Address from, long nowMs)
    {
        if (!move.Who.Contains(own.Self()) || !watch.Obeys(move, Majorities.HasOwn(replica), nowMs))
            return;
        var to = own.AddressesOf(move.To);
        if (to.Count == 0)
            return;
        log.Warning(
            "{0} reports that this node is in the smaller of two clusters: joining the other at {1}",
            from,
            string.Join(", ", to));
        JoinInstead(to);
    }

    public void Send(ClusterPicture lesser, ClusterPicture greater, bool isAutomatic)
    {
        string[] to = [.. greater.Members.Select(static m => m.Address)];
        var self = current().SelfAddress.ToString();
        foreach (var address in own.AddressesOf(lesser.Members.Select(static m => m.Address).Where(a => a != self)))
            line.Tell(address, new Move(lesser.Members, to) { IsAutomatic = isAutomatic });
        if (lesser.Author == own.Self())
            MoveTo(greater);
    }

    public void MoveTo(ClusterPicture greater)
    {
        log.Warning(
            "this node is in the smaller of two clusters: joining the other ({0} members) at {1}",
            greater.Members.Count,
            greater.Places);
        JoinInstead(own.AddressesOf(greater.Members.Select(static m => m.Address)));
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
}
