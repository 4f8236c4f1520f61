using KvStore.Commands.Tests.Consensus;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Counting;

public sealed class CountingClusterTests : RoundSpec
{
    [Theory]
    [InlineData("CMS.INITBYDIM k 1000 4", "CMS.INCRBY k", "7 1", 1_400)]
    [InlineData("TOPK.RESERVE k 50 1000 4 0.9", "TOPK.ADD k", "7", 2_600)]
    [InlineData("TDIGEST.CREATE k", "TDIGEST.ADD k", "7", 450)]
    public void A_write_replicates_a_few_blocks_and_a_read_nothing(string create, string add, string item, int most)
    {
        var (writer, bytes) = (Nodes.Connect("n1"), 0);
        writer.Lines(create);
        writer.Lines($"{add} {string.Join(' ', Enumerable.Range(0, 2_000))}");
        Nodes.Run(100);
        Nodes.Net.Published += message => bytes += message.Records.Length;

        writer.Lines("CMS.QUERY k 7\nTOPK.LIST k\nTDIGEST.QUANTILE k 0.5");
        Nodes.Run(100);
        bytes.ShouldBe(0);
        writer.Lines($"{add} {item}");
        Nodes.Run(100);

        bytes.ShouldBeInRange(1, most);
    }

    [Theory]
    [InlineData("CMS.INITBYDIM k 10 2", "CMS.INCRBY k 1 1", "CMS.QUERY k 1")]
    [InlineData("TOPK.RESERVE k 2", "TOPK.ADD k 1", "TOPK.COUNT k 1")]
    [InlineData("TDIGEST.CREATE k COMPRESSION 1", "TDIGEST.ADD k 1", "TDIGEST.RANK k 2")]
    public void At_linearizable_each_addition_counts_once_under_loss_partitions_and_a_crash(
        string create, string add, string count)
    {
        var (random, sent, acknowledged) = (new Random(TestSeed.Value), 0, 0);
        var clients = new[] { Connect("n1"), Connect("n2"), Client };
        Client.Lines(create).ShouldBe("OK");
        for (var step = 0; step < 20; step++, sent += clients.Length)
        {
            Nodes.Net.Loses = (_, _, message) =>
                message is LinkMessage or QuorumMessage or Mutations && random.Next(20) == 0;
            Array.ForEach(clients, client => client.Begin(add));
            var deliveries = random.Next(12);
            Nodes.RunUntil(() => deliveries-- == 0);
            if (step % 4 == 0)
                Isolate($"n{(step % 3) + 1}");
            foreach (var reply in clients.Select(static client => client.AwaitLines()))
            {
                acknowledged += reply.StartsWith("ERR", StringComparison.Ordinal) ? 0 : 1;
                sent -= reply.Contains("not applied", StringComparison.Ordinal) ? 1 : 0;
            }
        }
        Heal();
        Nodes.Run(10_000);
        Nodes.Net.Crash(Nodes["n1"].Replica);
        Nodes.Run(10_000);

        acknowledged.ShouldBeGreaterThan(20);
        int.Parse(Client.Lines(count), provider: null).ShouldBeInRange(acknowledged, sent);
    }

    [Theory]
    [InlineData("CMS.INITBYDIM k 300 3", "CMS.INITBYDIM k 70 2", "CMS.INCRBY k", "CMS.QUERY k 2 400")]
    [InlineData("TOPK.RESERVE k 60 99 3 1", "TOPK.RESERVE k 20", "TOPK.ADD k", "TOPK.LIST k")]
    [InlineData("TDIGEST.CREATE k", "TDIGEST.CREATE k COMPRESSION 9", "TDIGEST.ADD k", "TDIGEST.QUANTILE k 0 0.5")]
    [InlineData("TDIGEST.CREATE k", "CMS.INITBYDIM k 9 9", "TDIGEST.ADD k", "TDIGEST.QUANTILE k 0 0.5")]
    public void Sketches_that_two_sides_of_a_partition_created_become_one_that_works(
        string create, string createOther, string add, string read)
    {
        Isolate("n3");
        Connect("n1", "one").Lines($"{create}\n{add} {string.Join(' ', Enumerable.Range(0, 400))}");
        Nodes.Run(100);
        Connect("n3", "one").Lines($"{createOther}\n{add} 500 1 501 1");
        Heal();
        Nodes.Run(5_000);

        Client.Lines($"{add} {string.Join(' ', Enumerable.Range(0, 100))}").ShouldNotContain("ERR");
        Nodes.Run(500);

        OnEachNode(read).Distinct(StringComparer.Ordinal).ShouldHaveSingleItem().ShouldMatch("^[0-9. ]+$");
    }
}
