using KvStore.Cli.Verify;

namespace KvStore.Cli.Tests.Verify;

public sealed class SlotComparisonTests
{
    private readonly SlotComparison _comparison = new();

    [Fact]
    public void One_look_never_says_that_slots_differ()
    {
        _comparison.Add(Look((5, "a", "b")));
        _comparison.Differing.ShouldBeEmpty();
        _comparison.IsIdentical.ShouldBeFalse();
    }

    [Fact]
    public void A_slot_that_keeps_differing_in_the_same_way_differs()
    {
        LookUntilOver(static look => Look((5, "a", "b"), (3, "x", $"{look}"), (9, "p", "q"))).ShouldBe(10);
        _comparison.Differing.ShouldBe([5, 9]);
    }

    [Fact]
    public void A_slot_that_was_the_same_once_is_not_counted_beside_one_that_differs()
    {
        LookUntilOver(static look => look == 0 ? Look((5, "a", "b")) : Look((5, "a", "b"), (7, "n", "m")));
        _comparison.Differing.ShouldBe([5]);
    }

    [Theory]
    [InlineData(40, 41, true)]
    [InlineData(1000, 120, false)]
    public void Slots_that_settle_one_by_one_are_awaited_up_to_a_limit(int slots, int looks, bool isIdentical)
    {
        LookUntilOver(look => Look([.. Enumerable.Range(look, slots - look).Select(static slot => (slot, "a", "b"))]))
            .ShouldBe(looks);
        _comparison.IsIdentical.ShouldBe(isIdentical);
        _comparison.Differing.ShouldBeEmpty();
    }

    [Fact]
    public void Slots_that_were_each_the_same_once_are_identical_though_never_all_at_once()
    {
        _comparison.Add(Look((5, "a", "b"), (3, "x", "y")));
        _comparison.Add(Look((5, "c", "d"), (7, "n", "m")));
        _comparison.Open.ShouldBe(1);
        _comparison.IsIdentical.ShouldBeFalse();
        _comparison.Add(Look((3, "x", "y"), (7, "n", "o")));
        _comparison.IsIdentical.ShouldBeTrue();
    }

    [Fact]
    public void A_slot_that_changes_from_look_to_look_stays_open()
    {
        LookUntilOver(static look => Look((5, $"a{look}", $"b{look}")));
        _comparison.IsIdentical.ShouldBeFalse();
        _comparison.Differing.ShouldBeEmpty();
    }

    private int LookUntilOver(Func<int, Dictionary<int, string[]>> look)
    {
        var looks = 0;
        while (!_comparison.IsOver)
            _comparison.Add(look(looks++));
        return looks;
    }

    private static Dictionary<int, string[]> Look(params (int Slot, string First, string Second)[] unequal) =>
        unequal.ToDictionary(static u => u.Slot, static u => new[] { u.First, u.Second });
}
