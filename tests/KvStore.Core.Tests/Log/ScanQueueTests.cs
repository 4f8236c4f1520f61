using KvStore.Core.Replication.Watching;

namespace KvStore.Core.Tests.Log;

public sealed class ScanQueueTests
{
    [Fact]
    public void A_busy_watcher_cannot_overtake_those_that_wait()
    {
        var (started, ends) = (new List<long>(), new Queue<Action>());
        var queue = new ScanQueue((scan, end) =>
        {
            started.Add(scan.End.Segment);
            ends.Enqueue(end);
        });
        var scans = Enumerable.Range(0, 4).Select(static i => new WatchScan(null!, new(i, 0), null!, null!)).ToList();
        scans.ForEach(queue.Add);
        queue.Remove(scans[2]);

        while (queue.Ended < 3)
        {
            ends.Count.ShouldBe(1);
            ends.Dequeue()();
            if (!queue.Contains(scans[0]))
                queue.Add(scans[0]);
        }

        started.ShouldBe([0, 1, 3, 0]);
    }
}
