using KvStore.Commands.Tests.Consensus;
using KvStore.Commands.Tests.Routing;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Bloom;

public sealed class BloomClusterTests : RoundSpec
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void At_the_default_levels_a_follower_that_lags_gives_no_false_negative(bool readsLocally)
    {
        var (writer, reader) = (Nodes.Connect("n1"), Nodes.Connect("n2"));
        if (readsLocally)
            reader.Lines("CONSISTENCY READ one").ShouldBe("OK");
        const string script = "\"BF.EXISTS $1 $2\"";
        var digest = reader.Lines($"SCRIPT LOAD {script}");
        (string, string)[] lookups =
        [
            ("a", "BF.EXISTS k a"), ("b", "MULTI\nBF.EXISTS k b\nEXEC"), ("c", $"EVAL_RO {script} 1 k c"),
            ("d", $"EVALSHA_RO {digest} 1 k d"),
        ];
        // A read-only script is a plain read.
        foreach (var (item, lookup) in readsLocally ? lookups[..2] : lookups)
        {
            Nodes.Delays = static (_, message) => message is Mutations;
            writer.Lines($"BF.ADD k {item}").ShouldBe("1");
            Connect("n2", "one").Lines(lookup).ShouldEndWith("0");
            reader.Begin(lookup);
            Nodes.Delays = static (_, _) => false;

            reader.AwaitLines().ShouldEndWith("1");
        }
    }

    [Theory]
    [InlineData("BF.CARD k")]
    [InlineData("BF.INFO k ITEMS")]
    public void At_the_default_levels_a_follower_that_lags_counts_every_item(string command)
    {
        Nodes.Delays = static (_, message) => message is Mutations;
        Nodes.Connect("n1").Lines("BF.ADD k a");
        var reader = Nodes.Connect("n2").Begin(command);
        Nodes.Delays = static (_, _) => false;

        reader.AwaitLines().ShouldBe("1");
    }

    [Fact]
    public void At_the_default_levels_concurrent_additions_to_one_block_all_survive()
    {
        var clients = Enumerable.Range(1, 3).Select(n => Nodes.Connect($"n{n}").Begin($"BF.ADD k {n}")).ToList();
        clients.ForEach(static client => client.AwaitLines().ShouldBe("1"));

        clients.ForEach(static client => client.Lines("BF.MEXISTS k 1 2 3").ShouldBe("1 1 1"));
    }

    [Fact]
    public void An_addition_replicates_one_block_and_the_header()
    {
        var (writer, bytes) = (Nodes.Connect("n1"), 0);
        writer.Lines($"BF.INSERT k CAPACITY 10000000 ITEMS {string.Join(' ', Enumerable.Range(0, 100))}");
        Nodes.Run(100);
        Nodes.Net.Published += message => bytes += message.Records.Length;

        writer.Lines("BF.ADD k a").ShouldBe("1");
        Nodes.Run(100);

        bytes.ShouldBeInRange(256, 400);
    }

    [Fact]
    public void At_linearizable_there_is_no_false_negative_under_loss_partitions_and_a_crash()
    {
        var random = new Random(TestSeed.Value);
        TestClient[] clients = [Connect("n1"), Connect("n2"), Client];
        List<string> added = ["first"];
        Client.Lines("BF.INSERT k ERROR 1e-9 CAPACITY 3 ITEMS first").ShouldBe("1");
        for (var step = 0; step < 20; step++)
        {
            Nodes.Net.Loses = (_, _, message) =>
                message is LinkMessage or QuorumMessage or Mutations && random.Next(20) == 0;
            foreach (var (i, client) in clients.Index())
                client.Begin($"BF.MADD k a{step}:{i} b{step}:{i}");
            var deliveries = random.Next(12);
            Nodes.RunUntil(() => deliveries-- == 0);
            if (step % 4 == 0)
                Isolate($"n{(step % 3) + 1}");
            added.AddRange(clients.Index().Where(static c => c.Item.AwaitLines() is ['0' or '1', ..])
                .Select(c => $"a{step}:{c.Index} b{step}:{c.Index}"));
            foreach (var client in clients)
                LookUp(client).ShouldMatch("^(ERR .*|[1 ]+)$");
        }
        Heal();
        Nodes.Run(10_000);
        Nodes.Net.Crash(Nodes["n1"].Replica);
        Nodes.Run(10_000);

        added.Count.ShouldBeGreaterThan(20);
        LookUp(Client).ShouldMatch("^[1 ]+$");

        string LookUp(TestClient client) => client.Lines($"BF.MEXISTS k {string.Join(' ', added)}");
    }

    [Fact]
    public void A_partition_at_level_one_keeps_the_earlier_items_and_the_later_write_of_a_block()
    {
        Client.Lines("BF.ADD k before");
        Nodes.Run(500);
        Isolate("n3");
        Connect("n1", "one").Lines("BF.ADD k lost");
        Nodes.Run(100);
        Connect("n3", "one").Lines("BF.ADD k later");
        Heal();
        Nodes.Run(5_000);

        OnEachNode("BF.MEXISTS k before lost later").ShouldAllBe(static reply => reply == "1 0 1");
    }
}
