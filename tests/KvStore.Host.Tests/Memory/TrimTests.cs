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

    [Theory]
    [InlineData("r-xp", "/lib/a library.so", 0, 0, true)]
    [InlineData("r--s", "/app/Akka.dll", 0, 0, true)]
    [InlineData("r-xp", "/lib/patched.so", 4, 0, false)]
    [InlineData("r-xp", "/lib/patched.so", 0, 40, false)]
    [InlineData("r--p", "/lib/relocated.so", 0, 0, false)]
    [InlineData("rw-p", "/lib/data.so", 0, 0, false)]
    [InlineData("r--s", "/memfd:doublemapper (deleted)", 0, 0, false)]
    [InlineData("r-xp", "[vdso]", 0, 0, false)]
    [InlineData("r-xp", "", 0, 0, false)]
    public void Only_pages_that_their_file_can_restore_are_unmapped(
        string permissions, string path, int anonymousKb, int swapKb, bool isUnmapped)
    {
        string[] smaps =
        [
            $"a0001000-a0004000 {permissions} 00000000 fe:00 350922          {path}",
            "Rss:                  12 kB",
            $"Anonymous:             {anonymousKb} kB",
            "AnonHugePages:         0 kB",
            $"Swap:                  {swapKb} kB",
            "SwapPss:               0 kB",
        ];
        NativePages.UnchangedFileMappings(smaps).ShouldBe(isUnmapped ? [(0xa0001000, 0x3000)] : []);
    }
}
