using System.Text;
using KvStore.Bloom;

namespace KvStore.Commands.Tests.Bloom;

public sealed class FilterDefaultTests : BloomSpec
{
    [Theory]
    [InlineData("own")]
    [InlineData("redis")]
    public void A_new_Bloom_filter_gets_the_defaults(string layout)
    {
        Ask($"CONFIG SET bf-layout {layout} bf-initial-size 400 bf-expansion-factor 3; BF.ADD k a");
        (Number("BF.INFO k CAPACITY"), Number("BF.INFO k EXPANSION")).ShouldBe((400, 3));

        Ask("CONFIG SET bf-expansion-factor 0; BF.RESERVE n 0.001 1; BF.MADD n a b").ShouldEndWith("filter is full");
        Ask("BF.RESERVE o 0.1 1 EXPANSION 2").ShouldBe("-Nonscaling filters cannot expand");
    }

    // The figures were recorded from Redis 8.8.
    [Fact]
    public void A_filter_in_the_layout_of_Redis_has_its_size_and_false_positives()
    {
        Ask("CONFIG SET bf-layout redis bf-initial-size 400 bf-expansion-factor 3 bf-error-rate 0.004");

        Positives("BF.MADD", 1, 2_000).ShouldBe(1_998);
        Number("BF.INFO k SIZE").ShouldBe(10_152);
    }

    [Theory]
    [InlineData("BF.RESERVE k 0.01 4 NONSCALING", 2)]
    [InlineData("BF.INSERT k EXPANSION 5 NONSCALING ITEMS a", 5)]
    public void Like_Redis_a_filter_that_does_not_scale_stores_its_expansion(string command, byte expansion)
    {
        Ask($"CONFIG SET bf-layout redis; {command}");

        Store.Resp("BF.SCANDUMP", "k", "0").ShouldContain($"\u000D\0\0\0{(char)expansion}\0\0\0");
    }

    [Fact]
    public void A_filter_keeps_its_layout_when_the_setting_changes()
    {
        Ask("BF.ADD k a; CONFIG SET bf-layout redis; BF.ADD k b; BF.ADD r a; CONFIG SET bf-layout own; BF.ADD r b");

        Ask("BF.MEXISTS k a b; BF.MEXISTS r a b").ShouldBe("*2 :1 :1 *2 :1 :1");
        Ask("BF.SCANDUMP k 0").ShouldContain(Encoding.Latin1.GetString(BloomChunks.Mark));
        Ask("BF.SCANDUMP r 0").ShouldNotContain(Encoding.Latin1.GetString(BloomChunks.Mark));
    }

    [Fact]
    public void A_new_cuckoo_filter_gets_the_defaults()
    {
        Ask("CONFIG SET cf-initial-size 4096 cf-bucket-size 4 cf-max-iterations 7 cf-expansion-factor 2; CF.ADD k a");
        Ask("CF.DEBUG k")
            .ShouldEndWith("bktsize:4 buckets:1024 items:1 deletes:0 filters:1 max_iterations:7 expansion:2");

        Ask("CONFIG SET cf-max-expansions 1; CF.ADD k b").ShouldBe("+OK -Maximum expansions reached");
        Ask("CONFIG SET cf-max-expansions 2 cf-initial-size 4; CF.ADD small a").ShouldBe("+OK :1");
    }
}
