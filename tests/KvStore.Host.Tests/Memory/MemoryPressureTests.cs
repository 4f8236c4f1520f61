using KvStore.Host.Memory;

namespace KvStore.Host.Tests.Memory;

public sealed class MemoryPressureTests
{
    private const long MiB = 1 << 20;

    [Theory]
    [InlineData(320, 256)]
    [InlineData(8_192, 7_168)]
    public void Memory_is_released_only_near_the_size_of_the_machine(long machineMiB, long highMiB)
    {
        var pressure = new MemoryPressure(machineMiB * MiB);

        pressure.IsDue((highMiB - 1) * MiB).ShouldBeFalse();
        pressure.IsDue(highMiB * MiB).ShouldBeTrue();
    }

    [Fact]
    public void A_release_that_frees_nothing_is_repeated_only_after_further_growth()
    {
        var pressure = new MemoryPressure(320 * MiB);
        pressure.OnReleased(280 * MiB);

        pressure.IsDue(289 * MiB).ShouldBeFalse();
        pressure.IsDue(290 * MiB).ShouldBeTrue();

        pressure.IsDue(100 * MiB).ShouldBeFalse();
        pressure.IsDue(256 * MiB).ShouldBeTrue();
    }

    [Fact]
    public void The_size_is_checked_more_often_as_it_nears_the_next_release()
    {
        var pressure = new MemoryPressure(8_192 * MiB);

        pressure.IntervalAt(100 * MiB).TotalMilliseconds.ShouldBe(1_000);
        pressure.IntervalAt(7_068 * MiB).TotalMilliseconds.ShouldBe(100);
        pressure.IntervalAt(7_167 * MiB).TotalMilliseconds.ShouldBe(20);
    }
}
