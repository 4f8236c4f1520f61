using KvStore.Commands.Tests.Consensus;
using KvStore.Commands.Tests.Routing;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Cuckoo;

public sealed class CuckooClusterTests : RoundSpec
{
    [Theory]
    [InlineData("CF.EXISTS k a")]
    [InlineData("CF.MEXISTS k a")]
    [InlineData("CF.COUNT k a")]
    public void At_the_default_levels_a_follower_that_lags_gives_no_false_negative(string lookup)
    {
        Nodes.Delays = static (_, message) => message is Mutations;
        Nodes.Connect("n1").Lines("CF.ADD k a");
        var reader = Nodes.Connect("n2").Begin(lookup);
        Nodes.Delays = static (_, _) => false;

        reader.AwaitLines().ShouldBe("1");
    }

    [Fact]
    public void An_addition_replicates_one_block_and_the_header()
    {
        var (writer, bytes) = (Nodes.Connect("n1"), 0);
        writer.Lines($"CF.INSERT k CAPACITY 10000000 ITEMS {string.Join(' ', Enumerable.Range(0, 100))}");
        Nodes.Run(100);
        Nodes.Net.Published += message => bytes += message.Records.Length;

        writer.Lines("CF.ADD k a").ShouldBe("1");
        Nodes.Run(100);

        bytes.ShouldBeInRange(512, 700);
    }

    [Fact]
    public void At_linearizable_no_item_is_lost_while_others_are_relocated_under_faults()
    {
        var random = new Random(TestSeed.Value);
        TestClient[] clients = [Connect("n1"), Connect("n2"), Client];
        // Nearly full, so that additions relocate fingerprints between blocks and then add a layer.
        List<string> kept = [string.Join(' ', Enumerable.Range(0, 800))];
        Client.Lines($"CF.INSERT k ITEMS {kept[0]}");
        for (var step = 0; step < 20; step++)
        {
            Nodes.Net.Loses = (_, _, message) =>
                message is LinkMessage or QuorumMessage or Mutations && random.Next(20) == 0;
            foreach (var (i, client) in clients.Index())
                client.Begin($"CF.INSERT k ITEMS a{step}:{i} b{step}:{i} c{step}:{i} gone{step}:{i}");
            var deliveries = random.Next(12);
            Nodes.RunUntil(() => deliveries-- == 0);
            if (step % 4 == 0)
                Isolate($"n{(step % 3) + 1}");
            foreach (var (i, client) in clients.Index().Where(static c => c.Item.AwaitLines() is ['1', ..]).ToList())
            {
                kept.Add($"a{step}:{i} b{step}:{i} c{step}:{i}");
                client.Lines($"CF.DEL k gone{step}:{i}").ShouldNotBe("0");
            }
            LookUp(clients[step % 3]).ShouldMatch("^(ERR .*|[1 ]+)$");
        }
        Heal();
        Nodes.Run(10_000);
        Nodes.Net.Crash(Nodes["n1"].Replica);
        Nodes.Run(10_000);

        kept.Count.ShouldBeGreaterThan(20);
        LookUp(Client).ShouldMatch("^[1 ]+$");

        string LookUp(TestClient client) => client.Lines($"CF.MEXISTS k {string.Join(' ', kept)}");
    }

    [Fact]
    public void Of_two_filters_that_a_partition_created_the_later_one_remains_usable()
    {
        Isolate("n3");
        Connect("n1", "one").Lines($"CF.INSERT k CAPACITY 100 ITEMS {string.Join(' ', Enumerable.Range(0, 300))}");
        Nodes.Run(100);
        Connect("n3", "one").Lines("CF.INSERT k CAPACITY 4 ITEMS a");
        Heal();
        Nodes.Run(5_000);

        Client.Lines("CF.INSERT k ITEMS b c d e f").ShouldBe("1 1 1 1 1");
        Client.Lines("CF.COMPACT k");
        Nodes.Run(500);
        OnEachNode("CF.MEXISTS k a b c d e f").ShouldAllBe(static reply => reply == "1 1 1 1 1 1");
    }
}
