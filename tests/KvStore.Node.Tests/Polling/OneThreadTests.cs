using System.Collections.Concurrent;
using System.Diagnostics.Tracing;

namespace KvStore.Node.Tests.Polling;

/// <summary>What a command costs in threads, where the node has its loop.</summary>
public sealed class OneThreadTests : NodeSpec
{
    private const int Sets = 1000;

    [LinuxFact]
    public async Task A_SET_stays_on_the_loop_of_each_node_and_wakes_no_thread_of_the_pool()
    {
        var time = new WatchedTime();
        await using var node = await StartNodeAsync("kv.node.name = first", time: time);
        await using var peer = await StartNodeAsync("kv.node.name = peer", join: node, time: time);
        using var client = await node.ConnectAsync();
        async Task AskAsync(byte[] request, string reply)
        {
            await client.GetStream().WriteAsync(request);
            (await NodeFixture.ReadAsync(client, reply.Length)).ShouldBe(reply);
        }
        await AskAsync([.. "SET k v\nWAIT 1 0\n"u8], "OK\n1\n");

        time.Readers.Clear();
        using var pool = new PoolWork();
        for (var i = 0; i < Sets; i++)
            await AskAsync([.. "SET k v\n"u8], "OK\n");
        await AskAsync([.. "WAIT 1 0\n"u8], "1\n");

        time.Readers.Keys.Select(static thread => thread.Name).ShouldBe(["kv-loop", "kv-loop"]);
        pool.Queued.ShouldNotBeEmpty("this test's own reads end on the pool");
        // Timers go on meanwhile.
        pool.Queued.Count(time.Readers.ContainsKey).ShouldBeLessThan(Sets / 4);
    }

    /// <summary>A store reads the time in each of its turns.</summary>
    private sealed class WatchedTime : TimeProvider
    {
        public ConcurrentDictionary<Thread, bool> Readers { get; } = new();

        public override DateTimeOffset GetUtcNow()
        {
            Readers[Thread.CurrentThread] = true;
            return base.GetUtcNow();
        }
    }

    /// <summary>For each work item of the pool, the thread that has queued it.</summary>
    private sealed class PoolWork : EventListener
    {
        private const EventKeywords ThreadPoolEvents = (EventKeywords)0x12;

        public ConcurrentQueue<Thread> Queued { get; } = new();

        protected override void OnEventSourceCreated(EventSource eventSource)
        {
            if (eventSource.Name == "System.Diagnostics.Eventing.FrameworkEventSource")
                EnableEvents(eventSource, EventLevel.Verbose, ThreadPoolEvents);
        }

        protected override void OnEventWritten(EventWrittenEventArgs eventData)
        {
            if (eventData.EventName == "ThreadPoolEnqueueWork")
                Queued.Enqueue(Thread.CurrentThread);
        }
    }
}
