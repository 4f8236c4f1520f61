using KvStore.Commands.Tests.Consensus;
using KvStore.Commands.Tests.Routing;

namespace KvStore.Commands.Tests.Modules;

/// <summary>The conformance of every module in a cluster.</summary>
public sealed class ModuleClusterTests : RoundSpec
{
    public static TheoryData<byte> Kinds => ModuleSample.Kinds;

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Additions_through_all_nodes_give_the_value_that_one_node_would_have(byte kind)
    {
        var sample = ModuleSample.Of(kind);
        var clients = Enumerable.Range(1, 3).Select(n => Nodes.Connect($"n{n}")).ToList();
        clients[0].Lines([.. sample.Fill("alone", 3), .. sample.Fill("k", 0)]);

        foreach (var (at, client) in clients.Index())
            client.Begin(sample.Adding("k", at + 1));
        clients.ForEach(static client => client.AwaitLines());

        var expected = clients[0].Lines(sample.Reading("alone"));
        clients.ShouldAllBe(client => client.Lines(sample.Reading("k")) == expected);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void After_a_partition_all_nodes_have_one_usable_value(byte kind)
    {
        var sample = ModuleSample.Of(kind);
        Client.Lines([.. sample.Fill("both", 50), .. sample.Fill("deleted", 50)]);

        Diverge(
            [sample.Adding("both", 51), "DEL deleted", .. sample.Fill("created", 20)],
            [sample.Adding("both", 52), sample.Adding("deleted", 51), .. sample.Fill("created", 3)]);

        foreach (var key in (string[])["both", "deleted", "created"])
        {
            OnEachNode($"DUMP {key}").Distinct().Count().ShouldBe(1);
            // What is left of a deleted value may have to be created again.
            Client.Lines(sample.Fill(key, 0));
            Client.Lines(sample.Adding(key, 60), sample.Reading(key)).ShouldNotContain("ERR", customMessage: key);
        }
        Nodes.Hosts.SelectMany(static host => host.Store.ServerInfo.Failures).ShouldBeEmpty();
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void If_a_partition_gives_a_key_two_kinds_the_higher_one_wins_whole(byte kind)
    {
        var sample = ModuleSample.Of(kind);
        var other = kind == 1 ? ModuleSample.All[^1] : ModuleSample.All[0];
        var winner = kind > other.Kind ? sample : other;
        Client.Lines(winner.Fill("alone", 5));

        Diverge(other.Fill("k", 5), sample.Fill("k", 5));

        OnEachNode("TYPE k").ShouldAllBe(type => type == winner.Type);
        Client.Lines(winner.Reading("k")).ShouldBe(Client.Lines(winner.Reading("alone")));
        var dump = Client.BeginRaw(TestStore.Encode("DUMP", "k")).AwaitRaw().Split("\r\n", 2)[1][..^2];
        Client.BeginRaw(TestStore.Encode("RESTORE", "copy", "0", dump)).AwaitLines().ShouldBe("+OK");
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void A_value_moves_to_another_group_with_its_deadline_and_every_addition(byte kind)
    {
        using var groups = new TestGroups();
        var (sample, client, additions) = (ModuleSample.Of(kind), groups.Connect("g1-2"), 200);
        var (near, far) = (groups.KeyOf("g1"), groups.KeyOf("g2"));
        groups.Run(3_000);
        client.Lines([.. sample.Fill(far, additions), $"EXPIRE {far} 9000"]);
        var deadline = client.Lines($"PEXPIRETIME {far}");

        groups.Cluster.Plan(0, "g2");
        for (; !groups["g2-1"].Replica.Groups.Served.IsEmpty; groups.Tick())
            client.Lines(sample.Adding(far, ++additions)).ShouldNotContain("ERR");

        client.Lines(sample.Fill(near, additions));
        client.Lines(sample.Reading(far)).ShouldBe(client.Lines(sample.Reading(near)));
        client.Lines($"PEXPIRETIME {far}").ShouldBe(deadline);
    }

    private void Diverge(string[] atLeader, string[] cutOff)
    {
        Nodes.Run(500);
        Isolate("n3");
        Connect("n1", "one").Lines(atLeader);
        Nodes.Run(100);
        Connect("n3", "one").Lines(cutOff);
        Heal();
        Nodes.Run(5_000);
    }
}
