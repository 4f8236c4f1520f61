using KvStore.Core.Flow;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Forwarding.Caller;

/// <summary>The reads that share one barrier. They had all arrived before it was sent.</summary>
internal sealed class SharedBarrier
{
    /// <summary>A connection has one batch at a time, so the limit of clients bounds this.</summary>
    public List<ClientSession> Readers { get; } = [];

    /// <summary>How its request ended, if it has not run.</summary>
    public Bounce? Failure { get; set; }

    public bool IsOver { get; set; }

    /// <summary>Ends with the barrier, or when reads fall back. Those that cannot then get a new one.</summary>
    public Wait Wait => field is { IsOver: false } ? field : field = new("leader");
}
