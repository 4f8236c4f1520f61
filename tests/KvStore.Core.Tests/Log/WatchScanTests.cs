using KvStore.Core.Log;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Watching;

namespace KvStore.Core.Tests.Log;

public sealed class WatchScanTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void One_scan_reads_several_short_segments(bool isAdopted)
    {
        var (cursor, end) = Scan(mutations: 10, isAdopted);

        end.Segment.ShouldBeGreaterThan(3);
        cursor.Sought.ShouldBeEmpty();
        cursor.Next.ShouldBe(end);
    }

    [Fact]
    public void A_scan_opens_a_bounded_number_of_segments()
    {
        var (cursor, end) = Scan(mutations: 300, isAdopted: false);

        end.Segment.ShouldBeGreaterThan(100);
        cursor.Next.Segment.ShouldBeInRange(50, 70);
    }

    private static (WatchCursor Cursor, LogPosition End) Scan(int mutations, bool isAdopted)
    {
        var log = TestLog.Open(new MemoryDisk());
        var start = log.Writer.Written;
        for (var number = 1; number <= mutations; number++)
        {
            log.Write(TestLog.Mutation(number, valueBytes: 300));
            log.Sync();
        }
        var end = log.Writer.Written;
        var cursor = new WatchCursor(VersionVector.Empty, default!, 0) { Node = new(1), Next = start };
        if (isAdopted)
            cursor = cursor with { Next = end, Search = LogPosition.Origin, Sought = [new(new(7), 1, mutations)] };
        var scan = new WatchScan(cursor, end, new(VersionVector.Empty, IsWhole: true), new(0, []));
        scan.Step(log.Disk.Open);
        return (scan.Result.ShouldNotBeNull(), end);
    }
}
