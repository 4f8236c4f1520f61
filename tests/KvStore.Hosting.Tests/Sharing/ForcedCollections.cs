using System.Collections.Concurrent;
using System.Diagnostics.Tracing;

namespace KvStore.Hosting.Tests.Sharing;

/// <summary>Counts the calls of <see cref="GC.Collect()"/> in this process, by the runtime's events.</summary>
internal sealed class ForcedCollections : EventListener
{
    private const EventKeywords Collector = (EventKeywords)1;

    private readonly ConcurrentQueue<uint> _numbers = new();

    public async Task<int> CountAsync()
    {
        // Events arrive late but in order, so a collection of our own marks their end.
        var before = GC.CollectionCount(0);
        GC.Collect(0);
        await Eventually.Holds(() => _numbers.Any(number => number > before));
        return _numbers.Count - 1;
    }

    protected override void OnEventSourceCreated(EventSource eventSource)
    {
        if (eventSource.Name == "Microsoft-Windows-DotNETRuntime")
            EnableEvents(eventSource, EventLevel.Informational, Collector);
    }

    protected override void OnEventWritten(EventWrittenEventArgs eventData)
    {
        // The payload is the number, the generation and the reason. These reasons are the induced ones.
        if (eventData is { EventName: "GCStart_V2", Payload: [uint number, _, 1u or 7u or 10u or 17u, ..] })
            _numbers.Enqueue(number);
    }
}
