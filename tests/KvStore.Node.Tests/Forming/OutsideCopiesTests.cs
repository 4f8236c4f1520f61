using KvStore.Node.Forming;
using KvStore.Node.Tests.Healing;

namespace KvStore.Node.Tests.Forming;

/// <summary>What a node remembers of seeds with data.</summary>
public sealed class OutsideCopiesTests
{
    private readonly OutsideCopies _copies = new();
    private readonly Address _seed = new("akka.tcp", "kv", "b", 1);

    [Fact]
    public void A_copy_is_awaited_until_its_node_returns_empty()
    {
        _copies.OnSighting(_seed, Pictures.Of("bc"));
        _copies.Awaited.ShouldBe(_seed);
        _copies.HasApplied(_seed).ShouldBeFalse();
        _copies.OnSighting(_seed, Pictures.Of(""));
        _copies.Awaited.ShouldBeNull();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Another_group_that_serves_does_not_replace_a_copy_of_this_one(bool wasPeer)
    {
        _copies.OnSighting(_seed, Pictures.Of("bc"));
        _copies.OnPeers(wasPeer ? [_seed] : []);
        _copies.OnPeers([]);
        _copies.OnOtherGroup();
        _copies.Awaited.ShouldBe(wasPeer ? _seed : null);
    }

    [Fact]
    public void A_lost_donor_is_awaited_while_the_name_resolves_to_it()
    {
        _copies.OnDonor(_seed);
        _copies.KeepOnly([_seed]);
        _copies.Awaited.ShouldBe(_seed);
        _copies.KeepOnly([new("akka.tcp", "kv", "c", 1)]);
        _copies.Awaited.ShouldBeNull();
    }

    [Fact]
    public void A_seed_that_looked_for_a_cluster_is_remembered_after_both_have_founded_one()
    {
        _copies.OnSighting(_seed, Pictures.Of("") with { Replicas = ['b'] });
        _copies.OnSighting(_seed, Pictures.Of("bc"));
        _copies.OnDatabase();
        _copies.Awaited.ShouldBeNull();
        _copies.HasApplied(_seed).ShouldBeTrue();
    }
}
