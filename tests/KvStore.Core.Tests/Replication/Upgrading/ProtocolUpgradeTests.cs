using KvStore.Core.Binary;
using KvStore.Core.Replication;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Upgrading;

/// <summary>This build is the old one, and meets a build with one more protocol version.</summary>
public sealed class ProtocolUpgradeTests : IDisposable
{
    private const byte Old = ProtocolVersion.Newest;
    private const byte New = Old + 1;
    private const long SettleMs = 3_000;

    private readonly ReplicaCluster _net = new(0, new() { Durable = true });

    public void Dispose() => _net.Dispose();

    [Fact]
    public void The_version_rises_with_the_last_node_and_until_then_a_node_can_go_back()
    {
        var (a, b, c) = (Start(Old), Start(Old), Start(Old));
        a = Restart(a, New);
        Restart(b, New);
        a = Restart(a, Old);
        Restart(c, New);
        AllShouldUse(Old);

        Restart(a, New);

        AllShouldUse(New);
    }

    [Theory]
    [InlineData(0, New)]
    [InlineData(Old, Old)]
    [InlineData(ProtocolVersion.Oldest - 1, New)]
    public void A_new_cluster_serves_from_the_start_at_the_newest_version_within_its_limit(int limit, byte expected)
    {
        _net.Told = settings => settings with { NewestProtocol = New, ProtocolLimit = limit };
        var node = _net.Start();

        for (var ms = 0; ms < SettleMs && !node.Ready; ms++)
            _net.Run(1);

        AllShouldUse(expected);
    }

    [Fact]
    public void A_limit_on_one_node_holds_the_version_and_never_lowers_it()
    {
        var (old, held) = (Start(Old), Start(New));
        held.Upgrades.Limit = Old;
        Restart(Restart(Restart(old, New), Old), New);
        AllShouldUse(Old);

        held.Upgrades.Limit = 0;
        _net.Run(SettleMs);
        held.Upgrades.Limit = Old;
        _net.Run(SettleMs);

        AllShouldUse(New);
    }

    [Theory]
    [InlineData(SlotMap.DefaultGroup)]
    [InlineData("g2")]
    public void An_absent_replica_of_any_group_holds_the_version_until_it_is_forgotten(string group)
    {
        var (first, peer) = (Start(Old), Start(New, group));
        _net.Kill(Start(Old, group));
        Restart(first, New);
        AllShouldUse(Old);

        _net.Turn(peer, static r => r.Administration.Forget("n3").ShouldBeNull());
        _net.Run(SettleMs);

        AllShouldUse(New);
    }

    [Fact]
    public void A_group_that_owns_slots_holds_the_version_while_it_is_down()
    {
        var owner = Start(Old);
        Start(New, "g2");

        _net.Kill(owner);
        _net.Run(SettleMs);

        AllShouldUse(Old);
    }

    [Fact]
    public void A_spare_holds_the_version()
    {
        var (node, spare) = (Start(Old), Start(Old, SlotMap.SpareGroup));
        node = Restart(node, New);
        node.Upgrades.Active.ShouldBe(Old);

        Restart(spare, New);

        node.Upgrades.Active.ShouldBe(New);
    }

    [Fact]
    public void No_node_uses_a_version_until_all_have_it_on_disk()
    {
        var (old, slow) = (Start(Old), Start(New));
        slow.Upgrades.Limit = Old;
        var fast = Restart(old, New);
        (_net.Stalled, slow.Upgrades.Limit) = (slow, 0);
        _net.Run(SettleMs);

        Restart(slow, Old).Ready.ShouldBeTrue();

        (fast.Upgrades.Own.Required, fast.Upgrades.Active).ShouldBe((New, Old));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_version_outlives_the_process_and_an_old_build_refuses_the_folder(bool hasSnapshot)
    {
        var node = Start(New);
        _net.Kill(Start(New));
        for (var goesOn = hasSnapshot; goesOn; goesOn = _net.IsSnapshotting(node))
            _net.StepSnapshot(node);

        node = Restart(node, New);

        AllShouldUse(New);
        Should.Throw<OutdatedBuildException>(() => Restart(node, Old)).Message.ShouldContain($"needs protocol {New}");
    }

    [Theory]
    [InlineData(SlotMap.DefaultGroup)]
    [InlineData(SlotMap.SpareGroup)]
    [InlineData("g2")]
    public void An_old_build_that_joins_stops_before_it_registers_or_serves(string group)
    {
        var node = Start(New);

        Should.Throw<OutdatedBuildException>(() => Start(Old, group)).Message.ShouldContain($"uses protocol {New}");

        _net.Replicas[^1].Ready.ShouldBeFalse();
        node.Status.Registry.Entries.Count.ShouldBe(1);
    }

    [Theory]
    [InlineData(SlotMap.DefaultGroup)]
    [InlineData("g2")]
    public void A_new_node_that_started_alone_takes_the_version_of_the_cluster_that_it_joins(string group)
    {
        _net.Turn(Start(Old), static r => ReplicaCluster.Set(r, "key", "value"));
        UseBuild(New, group);
        var lone = _net.StartUnseen();
        _net.Loses = static (from, to, _) => from != to;
        _net.Turn(lone, static r => r.MemberUp(r.Member));
        _net.Run(SettleMs);
        (lone.Upgrades.Active == New).ShouldBe(group == SlotMap.DefaultGroup);

        _net.Loses = static (_, _, _) => false;
        _net.Join(lone);
        _net.Run(2 * SettleMs);

        _net.Replicas.ShouldAllBe(static r => r.Ready && r.Upgrades.Active == Old);
    }

    [Fact]
    public void The_item_that_stops_an_old_build_keeps_its_bytes()
    {
        var (item, to) = (new ProtocolItem(Required: 16, Cluster: 1, Active: 15), new ByteWriter(capacity: 0));

        item.Write(to);

        Convert.ToHexString(to.ToArray()).ShouldBe("141001000000000000000F");
        LogItemCodec.ReadAll(to.ToArray()).ShouldBe([item]);
    }

    private void AllShouldUse(byte version)
    {
        foreach (var replica in _net.Replicas)
            (replica.Ready, replica.Upgrades.Active, replica.Upgrades.Own.Required).ShouldBe((true, version, version));
    }

    private void UseBuild(byte newest, string group) =>
        _net.Told = settings => settings with { NewestProtocol = newest, Group = new() { Name = group } };

    private Replica Start(byte newest, string group = SlotMap.DefaultGroup)
    {
        UseBuild(newest, group);
        var replica = _net.Start();
        _net.Run(SettleMs);
        return replica;
    }

    private Replica Restart(Replica replica, byte newest)
    {
        UseBuild(newest, replica.Groups.Name);
        _net.Kill(replica);
        var next = _net.Join(_net.StartAgain(replica.Incarnation, syncedOnly: true));
        _net.Run(SettleMs);
        return next;
    }
}
