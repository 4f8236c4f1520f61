using KvStore.Commands.Tests.Routing;

namespace KvStore.Commands.Tests.Bloom;

public sealed class BloomMoveTests : RoutingSpec
{
    [Fact]
    public void A_filter_moves_to_another_group_with_its_deadline_and_every_addition()
    {
        var items = 5_000;
        Groups.Run(3_000);
        Client.Resp($"BF.INSERT {Far} CAPACITY 10000000 ITEMS {Items()}", $"EXPIRE {Far} 9000").ShouldEndWith(":1");
        var deadline = Client.Resp($"PEXPIRETIME {Far}");

        Groups.Cluster.Plan(0, "g2");
        while (!Groups["g2-1"].Replica.Groups.Served.IsEmpty)
        {
            Client.Resp($"BF.ADD {Far} {items++}").ShouldBe(":1");
            Groups.Tick();
        }

        Client.Resp($"BF.MEXISTS {Far} {Items()}").AsSpan().Count(":1").ShouldBe(items);
        Client.Resp($"PEXPIRETIME {Far}").ShouldBe(deadline);

        string Items() => string.Join(' ', Enumerable.Range(0, items));
    }

    [Fact]
    public void A_read_only_script_reads_a_filter_of_another_group()
    {
        Groups.Run(3_000);
        Client.Resp($"BF.ADD {Far} a").ShouldBe(":1");
        Groups.Run(500);

        Client.Lines($"EVAL_RO \"BF.CARD $1\" 1 {Far}").ShouldBe(":1");
    }
}
