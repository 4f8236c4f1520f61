using KvStore.Commands.Tests.Consensus;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Counting;

/// <summary>The data that a sketch had before a partition in which both sides wrote.</summary>
public sealed class EarlierDataTests : RoundSpec
{
    // The buffer is merged at 69 nodes. The earlier values are 1 and the later ones 0, so the sum counts the former.
    [Theory]
    [InlineData(40, 60, 1, 0)]
    [InlineData(40, 1, 60, 0)]
    [InlineData(20, 50, 1, 0)]
    [InlineData(12, 60, 1, 10)]
    [InlineData(40, 30, 1, 1)]
    [InlineData(100, 70, 35, 1)]
    [InlineData(100, 200, 70, 20)]
    [InlineData(100, 3, 20, 30)]
    public void A_digest_counts_each_earlier_value_once(int earlier, int first, int second, int third)
    {
        Client.Lines($"TDIGEST.CREATE k COMPRESSION 10\n{Add(1, earlier - 10)}\n{Add(1, 10)}");

        WriteApart(Add(0, first), Add(0, second), third > 0 ? Add(0, third) : "PING");

        var count = Count();
        count.ShouldBeInRange(earlier + 1, earlier + first + second + third);
        Sum().ShouldBe(earlier, tolerance: 1e-6);
        Client.Lines(Add(1, 5));
        Count().ShouldBe(count + 5);
        Sum().ShouldBe(earlier + 5, tolerance: 1e-6);

        static string Add(int value, int times) => $"TDIGEST.ADD k {string.Join(' ', Enumerable.Repeat(value, times))}";
        int Count() => Number(Client.Lines("TDIGEST.RANK k 2"));
        double Sum() => Count() * double.Parse(Client.Lines("TDIGEST.TRIMMED_MEAN k 0 1"), provider: null);
    }

    [Fact]
    public void Additions_to_a_digest_replicate_a_small_block_on_average()
    {
        var (writer, bytes) = (Nodes.Connect("n1"), 0);
        writer.Lines($"TDIGEST.CREATE k\nTDIGEST.ADD k {Items(0, 2_000)}");
        Nodes.Run(100);
        Nodes.Net.Published += message => bytes += message.Records.Length;

        for (var value = 0; value < 1_200; value++)
            writer.Lines($"TDIGEST.ADD k {value}");
        Nodes.Run(100);

        (bytes / 1_200).ShouldBeInRange(1, 300);
    }

    [Fact]
    public void A_count_min_sketch_keeps_its_earlier_counts()
    {
        Client.Lines($"CMS.INITBYDIM k 2000 3\nCMS.INCRBY k {Items(0, 40, " 7")}");

        WriteApart($"CMS.INCRBY k {Items(0, 90, " 1")}", $"CMS.INCRBY k {Items(100, 30, " 1")}");

        Client.Lines($"CMS.QUERY k {Items(0, 40)}").Split(' ').Select(Number).ShouldAllBe(static count => count >= 7);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(20)]
    [InlineData(39)]
    public void A_top_k_sketch_keeps_the_earlier_items_that_no_side_expelled(int other)
    {
        MixHeaps(other);

        Client.Lines("TOPK.LIST k").Split(' ').Select(Number).Order().ShouldBe(Enumerable.Range(0, 40));
        Client.Lines($"TOPK.QUERY k {Items(0, 40)}").ShouldMatch("^[1 ]+$");
        foreach (var (item, count) in Client.Lines($"TOPK.COUNT k {Items(0, 40)}").Split(' ').Index())
            Number(count).ShouldBeGreaterThanOrEqualTo(10 * (item + 1));
    }

    [Fact]
    public void Replacing_an_entry_that_a_partition_repeated_does_not_expel_its_item()
    {
        MixHeaps(other: 0);

        Client.Lines("TOPK.INCRBY k 40 9000 41 9000");

        Client.Lines("TOPK.QUERY k 0 1 40 41").ShouldBe("1 1 1 1");
    }

    [Theory]
    [InlineData(100_000, false)]
    [InlineData(2_048, true)]
    public void A_cuckoo_filter_loses_earlier_items_only_if_a_side_relocates_them(int capacity, bool relocates)
    {
        Client.Lines($"CF.INSERT k CAPACITY {capacity} ITEMS {Items(0, 1_400)}");

        WriteApart($"CF.INSERT k ITEMS {Items(2_000, 200)}", "CF.ADD k other");

        Client.Lines($"CF.MEXISTS k {Items(0, 1_400)}").Contains('0', StringComparison.Ordinal).ShouldBe(relocates);
    }

    private static string Items(int first, int count, string suffix = "") =>
        string.Join(' ', Enumerable.Range(first, count).Select(item => $"{item}{suffix}"));

    private static int Number(string text) => int.Parse(text, provider: null);

    // The heap has three blocks. One side moves entries between them, and the other overwrites one.
    private void MixHeaps(int other)
    {
        var counts = string.Join(' ', Enumerable.Range(0, 40).Select(static item => $"{item} {10 * (item + 1)}"));
        Client.Lines($"TOPK.RESERVE k 40 2000 3 0.9\nTOPK.INCRBY k {counts}");
        WriteApart($"TOPK.INCRBY k {Items(0, 12, " 1000")}", $"TOPK.ADD k {other}");
    }

    // The sides take turns, so each write is later than the one before.
    private void WriteApart(params string[] commands)
    {
        Nodes.Run(500);
        Isolate("n3");
        foreach (var (turn, command) in commands.Index())
        {
            Connect(turn % 2 == 0 ? "n1" : "n3", "one").Lines(command).ShouldNotContain("ERR");
            Nodes.Run(100);
        }
        Heal();
        Nodes.Run(5_000);
    }
}
