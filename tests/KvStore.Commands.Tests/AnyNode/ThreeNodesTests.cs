using KvStore.Commands.Tests.Routing;

namespace KvStore.Commands.Tests.AnyNode;

public sealed class ThreeNodesTests() : AnyNodeSpec(TestGroups.OfDefaultGroup("n1", "n2", "n3"))
{
    [Fact]
    public void Deletes_and_the_blind_writes_between_them_succeed_when_the_leader_dies()
    {
        Clients[2].Lines("MSET a 1 b 2");
        Nodes.Run(200);
        Nodes.Net.Crash(Nodes["n1"].Replica);

        Clients[2].Lines("DEL a", "SET c 3", "DEL b", "MGET a b c").ShouldBe("1 OK 1 (nil) (nil) 3");
    }

    [Fact]
    public void A_scan_is_complete_although_the_node_that_began_it_has_died()
    {
        Clients[0].Lines($"MSET {string.Join(" v ", Enumerable.Range(0, 1_000))} v");
        Nodes.Run(200);
        var words = Clients[1].Lines("SCAN 0 COUNT 5").Split(' ');
        var found = words[1..].ToHashSet(StringComparer.Ordinal);
        Nodes.Net.Crash(Nodes["n2"].Replica);

        found.UnionWith(Clients[2].Lines($"SCAN {words[0]} COUNT 100000").Split(' ')[1..]);

        found.Count.ShouldBe(1_000);
    }
}
