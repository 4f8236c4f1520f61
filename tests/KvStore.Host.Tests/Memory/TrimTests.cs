using System.Buffers;
using KvStore.Host.Memory;

namespace KvStore.Host.Tests.Memory;

public sealed class TrimTests
{
    // One letter a second: quiet, a few commands, a load, large values, or the data shrinking without commands.
    [Theory]
    [InlineData("..........", "2")]
    [InlineData("LLLLLLLL..", "")]
    [InlineData("...LL.......", "2 7")]
    [InlineData("...L..L..L....", "2 12")]
    [InlineData("...V....", "2 6")]
    [InlineData("...ffff.....", "2")]
    [InlineData("......s...s", "2 6 10")]
    public void Memory_is_returned_once_after_the_start_a_load_or_a_deletion(string seconds, string trims)
    {
        var (schedule, now, found) = (new TrimSchedule(), new Activity(0, 0, 1 << 30), new List<int>());
        foreach (var (second, kind) in seconds.Index())
        {
            now = new Activity(
                now.Operations + kind switch { 'L' => 50_000, 'f' => 200, _ => 5 },
                now.AllocatedBytes + (kind == 'V' ? 100 << 20 : 300_000),
                now.HeldBytes - (kind == 's' ? 10 << 20 : 0));
            if (!schedule.IsDue(now))
                continue;
            found.Add(second);
            schedule.OnTrimmed();
        }
        string.Join(' ', found).ShouldBe(trims);
    }

    [Fact]
    public void An_emptied_pool_has_none_of_its_buffers()
    {
        var pool = ArrayPool<byte>.Create();
        var buffers = Enumerable.Range(0, 20).Select(i => pool.Rent(16_384 << (i % 5))).ToList();
        buffers.ForEach(buffer => pool.Return(buffer));
        MemoryTrimmer.Empty(pool);
        buffers.Select(buffer => pool.Rent(buffer.Length)).Intersect(buffers).ShouldBeEmpty();
    }
}
