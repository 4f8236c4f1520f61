using KvStore.Bloom;

namespace KvStore.Commands.Tests.Bloom;

public sealed class BloomSizeTests : BloomSpec
{
    [Theory]
    [InlineData(0.25, "20000 NONSCALING")]
    [InlineData(0.01, "20000 NONSCALING")]
    [InlineData(0.01, "560")]
    [InlineData(0.01, "260 EXPANSION 1")]
    [InlineData(0.01, "2000 EXPANSION 1")]
    public void A_full_filter_has_every_item_and_keeps_its_error_rate(double rate, string options)
    {
        Ask(FormattableString.Invariant($"BF.RESERVE k {rate} {options}"));

        ((long)Positives("BF.MADD", 0, 20_000)).ShouldBe(Number("BF.CARD k"));

        Positives("BF.MEXISTS", 0, 20_000).ShouldBe(20_000);
        (Positives("BF.MEXISTS", 20_000, 40_000) / 40_000.0).ShouldBeInRange(rate / 10, rate);
    }

    // Such errors are too rare to count, but their chance follows from the bits that are set.
    [Theory]
    [InlineData(1e-4)]
    [InlineData(1e-6)]
    [InlineData(1e-9)]
    public void A_small_error_rate_is_kept(double rate)
    {
        var layer = BloomSizing.LayerFor(100_000, rate * BloomSizing.ShareOf(0, scales: true))!.Value;
        var blocks = Enumerable.Range(0, (int)layer.Blocks).Select(_ => new byte[layer.BlockBytes]).ToArray();
        foreach (var hash in Enumerable.Range(0, 100_000).Select(static n => ItemHash.Of(BitConverter.GetBytes(n))))
            layer.SetBits(blocks[layer.BlockOf(hash)], hash);
        var width = layer.BlockBytes * 8 / layer.Segments;

        blocks.Average(block => Enumerable.Range(0, layer.Segments).Aggregate(1.0, (chance, segment) => chance
                * Enumerable.Range(segment * width, width).Average(bit => (block[bit / 8] >> (bit % 8)) & 1)))
            .ShouldBeInRange(rate / 4, rate);
    }

    [Theory]
    [InlineData(0.01)]
    [InlineData(1e-6)]
    public void A_reserved_filter_takes_at_most_half_more_than_the_ideal_memory(double rate)
    {
        Ask(FormattableString.Invariant($"BF.RESERVE k {rate} 200000"));
        // Enough to write every block.
        Positives("BF.MADD", 0, 30_000);

        (Number("MEMORY USAGE k") * 8 / (200_000 * -Math.Log2(rate) / Math.Log(2))).ShouldBeInRange(1, 1.5);
    }

    [Fact]
    public void A_huge_filter_takes_memory_only_for_its_items_and_bounds_each_command()
    {
        Ask("BF.RESERVE k 1e-300 1073741824; BF.ADD k a").ShouldBe("+OK :1");

        Ask($"BF.MADD k {string.Join(' ', Enumerable.Range(0, 33_000))}").ShouldMatch("^-ERR .*add fewer");

        Number("BF.INFO k SIZE").ShouldBeGreaterThan(1L << 33);
        Number("MEMORY USAGE k").ShouldBeLessThan(4_000);
        Number("BF.CARD k").ShouldBe(1);
    }

    [Fact]
    public void With_an_expansion_of_1_layers_double_after_the_sixteenth()
    {
        Ask("BF.RESERVE k 0.01 1 EXPANSION 1");
        Positives("BF.MADD", 0, 2_000);

        Number("BF.INFO k FILTERS").ShouldBe(16 + 10);
        Positives("BF.MEXISTS", 0, 2_000).ShouldBe(2_000);
    }

    [Theory]
    [InlineData("BF.MADD")]
    [InlineData("BF.MEXISTS")]
    public void A_command_with_too_many_lookups_is_refused_whole(string command)
    {
        Ask("BF.RESERVE k 0.01 1 EXPANSION 1");
        Positives("BF.MADD", 0, 2_000);

        Store.Resp([command, "k", "new", .. Enumerable.Repeat("0", 160_000)]).ShouldStartWith("-ERR the items times");

        Number("BF.EXISTS k new").ShouldBe(0);
    }
}
