using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;
using KvStore.Core.Tests.Sharding;

namespace KvStore.Core.Tests.Replication.Returning;

/// <summary>In two groups, the indexes that cut-off replicas drop share the fate of their flushes.</summary>
[Trait("Category", "Gate")]
public sealed class ShardedIndexDropTests : IDisposable
{
    private const long ForgetAfterMs = 30_000;

    private readonly GroupCluster _groups =
        new(2, settings: new ReplicaSettings { ForgetAfterMs = ForgetAfterMs, SilenceMs = 10_000 });

    public ShardedIndexDropTests()
    {
        _groups.Rebalance();
        _groups.Set(GroupCluster.MovingKey(), "v");
        Net.Turn(_groups["g1-1"], static r => r.Definitions.PutIndexes(("index", "text")).ShouldBeNull());
        Net.Run(5_000);
    }

    private ReplicaCluster Net => _groups.Net;

    [Theory]
    [InlineData("g2-3")]
    [InlineData("g2-3 g1-3")]
    public void The_indexes_stay_if_the_flush_is_set_aside(string side)
    {
        FlushApart(side);
        Net.Run(ForgetAfterMs + 10_000);

        Heal();

        ShouldKeep(keys: true, indexes: true);
    }

    [Theory]
    [InlineData(5_000)]
    [InlineData(ForgetAfterMs + 10_000)]
    public void They_stay_if_it_reaches_another_group_before_its_own(long apartMs)
    {
        FlushApart("g2-3");
        Net.Run(apartMs);
        var returning = _groups["g2-3"].Incarnation;
        var own = _groups.Of("g2").Select(static r => r.Incarnation).ToList();
        Net.Loses = (from, to, _) => own.Contains(from) && own.Contains(to) && (from == returning || to == returning);
        Net.Run(ForgetAfterMs + 10_000);

        Heal();

        ShouldKeep(keys: true, indexes: true);
    }

    [Theory]
    [InlineData("g2-1")]
    [InlineData("g1-1")]
    public void They_stay_if_the_drop_itself_arrives_late(string receiver)
    {
        var late = FlushApart("g2-3");
        Net.Run(ForgetAfterMs + 10_000);

        Net.Turn(_groups[receiver], r => r.Receive(late));
        Heal();

        ShouldKeep(keys: true, indexes: true);
    }

    [Fact]
    public void They_stay_if_an_operator_has_forgotten_it()
    {
        FlushApart("g2-3");
        var absent = _groups["g2-3"];
        Net.Replicas.Where(r => r != absent).ToList().ForEach(r => Net.Turn(r, _ => r.MemberRemoved(absent.Member)));
        Net.Run(15_000);
        Net.Turn(_groups["g2-1"], static r => r.Administration.Forget("g2-3").ShouldBeNull());
        Net.Run(2_000);

        Net.Replicas.ToList().ForEach(replica => Net.Introduce(replica, absent));
        Heal();

        ShouldKeep(keys: true, indexes: true);
    }

    [Fact]
    public void They_go_with_a_flush_that_is_merged()
    {
        FlushApart("g2-3");
        Net.Run(5_000);

        Heal();

        ShouldKeep(keys: false, indexes: false);
    }

    [Fact]
    public void A_drop_without_a_flush_is_merged()
    {
        Cut([_groups["g2-3"]]);
        Drop(_groups["g2-3"]);
        Net.Run(ForgetAfterMs + 10_000);

        Heal();

        ShouldKeep(keys: true, indexes: false);
    }

    [Fact]
    public void The_drop_of_a_connected_replica_reaches_all_groups_at_once()
    {
        Net.Turn(_groups["g2-3"], static r => r.Writes.FlushAll());
        Drop(_groups["g2-3"]);

        while (Net.UnderWay.Count > 0)
            Net.Deliver(0);

        ShouldKeep(keys: false, indexes: false);
    }

    public void Dispose() => _groups.Dispose();

    // Returns the announcement of the drop.
    private IndexUpdate FlushApart(string names)
    {
        var side = names.Split(' ').Select(name => _groups[name]).ToList();
        side.ForEach(replica => Net.Turn(replica, static r => r.Writes.FlushAll()));
        Drop(side[0]);
        var announcement = Net.UnderWay.Select(static sent => sent.Message).OfType<IndexUpdate>().First();
        Cut(side);
        Net.UnderWay.RemoveAll(sent => Net.Loses(sent.From, sent.To, sent.Message));
        return announcement;
    }

    private void Drop(Replica replica) =>
        Net.Turn(replica, static r => r.Definitions.PutIndexes(("index", "")).ShouldBeNull());

    private void Cut(List<Replica> side) => Net.Loses = (from, to, _) =>
        side.Exists(r => r.Incarnation == from) != side.Exists(r => r.Incarnation == to);

    private void Heal()
    {
        Cut([]);
        Net.Run(20_000);
    }

    private void ShouldKeep(bool keys, bool indexes)
    {
        _groups.Of("g2").Select(static r => r.Data.Count > 0).ShouldBe([keys, keys, keys]);
        Net.Replicas.Select(static r => (r.Ready, r.Definitions.Current.HasIndexes)).Distinct()
            .ShouldBe([(true, indexes)]);
    }
}
