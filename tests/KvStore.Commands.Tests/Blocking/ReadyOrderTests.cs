namespace KvStore.Commands.Tests.Blocking;

public sealed class ReadyOrderTests
{
    [Fact]
    public void Waiters_at_a_follower_are_served_from_keys_in_the_order_of_the_pushes_every_time()
    {
        using var cluster = new BlockingCluster();
        for (var round = 0; round < 3; round++)
        {
            var (first, second) = (cluster.Send(1, "BLPOP a b 0"), cluster.Send(1, "BLPOP a b 0"));

            cluster.Ask(1, "MULTI", "RPUSH a 1", "RPUSH b 2", "EXEC");

            (first.Replies, second.Replies).ShouldBe(("a 1", "b 2"));
        }
    }
}
