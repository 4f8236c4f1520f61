using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Node.Healing;

namespace KvStore.Node.Tests.Healing;

public sealed class GroupDowningTests
{
    private static readonly RangeSet Half = RangeSet.All.Highest(RangeSet.Ranges / 2);

    // Groups 1 and 2 own slots, and group 3 has none.
    private static readonly SlotMap Map = SlotMap.Initial.With(
        new GroupSlots("g1", RangeSet.All.Without(Half), RangeSet.All.Without(Half)), new GroupSlots("g2", Half, Half));

    [Theory]
    [InlineData("222", "111333", "g2")]
    [InlineData("122", "112", "g2")]
    [InlineData("12", "1122", null)]
    [InlineData("12", "12", null)]
    [InlineData("333", "111222", null)]
    [InlineData("11", "1", null)]
    public void A_side_stays_for_most_of_a_group_with_slots_among_several(string here, string there, string? kept) =>
        GroupDowning.GroupToKeep(
            Map, [.. here.Select(static g => ($"g{g}", true)), .. there.Select(static g => ($"g{g}", false))])
            .ShouldBe(kept);

    [Theory]
    [InlineData("on", 30_000)]
    [InlineData("off", 30_000)]
    [InlineData("0s", 30_000)]
    [InlineData("60s", 30_000)]
    [InlineData("2s", 18_857)]
    public void A_side_acts_before_the_resolver_downs_all_nodes(string whenUnstable, long expectedMs) =>
        GroupDowning.LongestUnstableMs(ConfigurationFactory.ParseString(
            $"akka.cluster.split-brain-resolver {{ stable-after = 20s, down-all-when-unstable = {whenUnstable} }}"))
            .ShouldBe(expectedMs);

    [Fact]
    public void A_picture_carries_its_lineage()
    {
        var bytes = HealingCodec.TryEncode(new Sighting(Pictures.Of("ab") with { Lineage = 7 }, IsAnswer: false));
        HealingCodec.TryDecode(bytes).ShouldBeOfType<Sighting>().Picture.Lineage.ShouldBe(7UL);
    }
}
