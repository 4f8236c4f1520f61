using Akka.Actor;
using Akka.TestKit.Xunit2;
using KvStore.AkkaHosting;
using KvStore.Testing;
using Xunit;

namespace Shop.Tests;

public sealed class CartSpecs : TestKit
{
    [Fact]
    public async Task Items_from_both_sides_of_a_partition_are_kept()
    {
        await using var cluster = await KvTestCluster.StartAsync(
            3, static options => options.Hocon = "kv.consistency.without-majority = serve");
        var (here, there) = (CartsOn(cluster[0]), CartsOn(cluster[2]));

        cluster.Isolate(cluster[2]);
        await cluster.WaitUntilReadyAsync();
        Assert.Equal(["tea"], await AddAsync(here, "tea"));
        Assert.Equal(["milk"], await AddAsync(there, "milk"));

        await cluster.HealAsync();
        await cluster.WaitForConvergenceAsync();
        Assert.Equal(["milk", "sugar", "tea"], await AddAsync(there, "sugar"));
    }

    private static async Task<IReadOnlyList<string>> AddAsync(IActorRef carts, string item) =>
        (await carts.Ask<Cart>(new AddItem("john", item))).Items;

    private IActorRef CartsOn(KvTestNode node) =>
        Sys.ActorOf(Props.Create<CartActor>(Sys.ActorOf(Props.Create<KvStoreActor>(node.Client))));
}
