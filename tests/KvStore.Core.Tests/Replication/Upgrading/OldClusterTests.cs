using KvStore.Core.Replication;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Upgrading;

/// <summary>This build meets nodes and folders whose protocol is below its oldest.</summary>
public sealed class OldClusterTests : IDisposable
{
    private const byte Old = ProtocolVersion.Oldest - 1;
    private const string OldMember = "old#1";
    private const long SettleMs = 3_000;

    private readonly ReplicaCluster _net = new(0, new() { Durable = true });

    public void Dispose() => _net.Dispose();

    [Fact]
    public void An_empty_node_stops_before_it_registers()
    {
        var node = _net.StartUnseen();
        node.MemberUp(OldMember);

        var error = Should.Throw<OutdatedBuildException>(() => node.Receive(OldStatus(cluster: 7, isReady: true)));

        error.Message.ShouldStartWith("Node 'old' uses protocol 19, but this build needs 20. Run release 0.8.0");
        node.Status.Registry.Entries.ShouldBeEmpty();
    }

    [Fact]
    public void An_empty_node_stops_for_an_old_node_of_another_group()
    {
        var node = _net.StartUnseen();
        node.Groups.MemberUp(OldMember, "g2");
        var heartbeat = new NodeHeartbeat(new(99), 1, OldMember, "old", "g2")
        {
            Traits = NodeTraits.Serving, Protocol = new(7, Old, Old, Old, Old),
        };

        Should.Throw<OutdatedBuildException>(() => node.Receive(heartbeat));
    }

    [Fact]
    public void An_empty_node_waits_for_a_peer_that_has_not_read_its_version_yet()
    {
        var node = _net.StartUnseen();
        node.MemberUp(OldMember);

        node.Receive(OldStatus(cluster: 7, isReady: false));

        node.Status.Peers.ShouldHaveSingleItem().Name.ShouldBe("old");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_old_folder_stays_as_it_is_beside_an_old_node(bool isReady)
    {
        var (node, cluster) = ReplayOldFolder();
        node.Upgrades.MayOpenLog().ShouldBeFalse("it is in no cluster yet");
        node.MemberUp(OldMember);
        node.MemberUp(node.Member);
        node.Upgrades.MayOpenLog().ShouldBeFalse("it has not heard that member");

        node.Receive(OldStatus(cluster, isReady));
        node.Flush();

        Should.Throw<OutdatedBuildException>(() => node.Upgrades.MayOpenLog());
        node.Outbox.Items.ShouldBeEmpty();
        node.Outbox.Effects.Select(static effect => effect.Message).OfType<ReplicaStatus>()
            .Select(static status => status.Protocol.Active).Distinct().ShouldBe([default]);
    }

    [Fact]
    public void An_old_folder_opens_once_no_member_is_old_and_is_closed_to_old_builds_first()
    {
        var (node, cluster) = ReplayOldFolder();
        node.MemberUp(node.Member);

        node.Upgrades.MayOpenLog().ShouldBeTrue();
        node.Persistence.IsRecovering = false;

        node.Outbox.Items[0].ShouldBe(new ProtocolItem(ProtocolVersion.Oldest, cluster, Old));
        _net.Run(SettleMs);
        ReplicaCluster.Get(node, "key").ShouldBe("value");
        node.Upgrades.Item.ShouldBe(new ProtocolItem(ProtocolVersion.Newest, cluster, ProtocolVersion.Newest));
    }

    [Fact]
    public void A_minority_that_has_started_alone_on_old_folders_yields_to_the_old_nodes()
    {
        var (node, cluster) = ReplayOldFolder(voters: 3);
        node.Persistence.IsRecovering = false;
        _net.Join(node);
        _net.Run(SettleMs);
        node.Ready.ShouldBeTrue();
        node.MemberUp(OldMember);

        Should.Throw<OutdatedBuildException>(() => node.Receive(OldStatus(cluster, isReady: true)));

        node.Upgrades.Item!.Active.ShouldBe(Old);
    }

    [Fact]
    public void An_old_node_does_not_stop_a_cluster_that_has_upgraded()
    {
        var node = _net.Start();
        _net.Run(SettleMs);
        node.MemberUp(OldMember);

        node.Receive(OldStatus(node.Upgrades.Own.Cluster, isReady: true));

        node.Ready.ShouldBeTrue();
    }

    private static ReplicaStatus OldStatus(ulong cluster, bool isReady) =>
        new(new(99), OldMember, "old", isReady, Entries: 1, VersionVector.Empty)
        {
            Complete = true, Generation = cluster, Protocol = new(cluster, Old, Old, Old, ProtocolVersion.Oldest),
        };

    private (Replica Node, ulong Cluster) ReplayOldFolder(int voters = 1)
    {
        var first = Enumerable.Range(0, voters).Select(_ => _net.Start()).ToList()[0];
        _net.Run(SettleMs);
        _net.Turn(first, static r => ReplicaCluster.Set(r, "key", "value"));
        foreach (var replica in _net.Replicas)
            _net.Kill(replica);
        var (node, cluster) = (_net.StartUnseen("n1", first.Persistence.Folder), first.Upgrades.Own.Cluster);
        node.Persistence.IsRecovering = true;
        foreach (var item in _net.Written(first))
            node.Persistence.Restore(item is ProtocolItem ? new ProtocolItem(Old, cluster, Old) : item);
        return (node, cluster);
    }
}
