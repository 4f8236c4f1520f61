using KvStore.Core.Replication.Entries;
using KvStore.Core.Versioning;

namespace KvStore.Core.Tests.Replication.Entries;

public sealed class OwnWritesTests
{
    [Fact]
    public void Only_the_last_write_of_each_place_is_remembered()
    {
        var (random, writes, last) = (new Random(TestSeed.Value), new OwnWrites(), new ulong[4]);
        for (var clock = 10UL; clock < 2_000; clock++)
        {
            var (written, asked, askedClock) = (random.Next(4), random.Next(4), clock - (ulong)random.Next(4));
            last[written] = clock;
            writes.Add((ulong)written, new(clock, new(1)), new(clock, new(2)));
            var isRemembered = writes.TryGetReplaced((ulong)asked, new(askedClock, new(1)), out var replaced);
            isRemembered.ShouldBe(last[asked] == askedClock);
            if (isRemembered)
                replaced.ShouldBe(new VersionStamp(askedClock, new(2)));
        }
    }
}
