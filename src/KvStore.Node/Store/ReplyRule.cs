namespace KvStore.Node.Store;

/// <summary>What the replies of a batch wait for before they leave.</summary>
internal enum ReplyWait
{
    /// <summary>Nothing: they show no write that the log lacks.</summary>
    None,

    /// <summary>The log, as far as its fsync policy asks.</summary>
    Log,

    /// <summary>The log, and a copy on a peer.</summary>
    Copy,
}

/// <summary>What is known of a batch that has run.</summary>
internal readonly record struct ReplyFacts
{
    /// <summary>The log refuses writes, and the batch has written nothing. Only FLUSHALL passes such a log.</summary>
    public bool IsReadOnFullLog { get; init; }

    /// <summary>The disk is slow, hung or full.</summary>
    public bool HasSlowDisk { get; init; }

    /// <summary>None of its commands has run here, because it goes back to the node that forwarded it.</summary>
    public bool IsHandedBack { get; init; }

    /// <summary>It has only commands such as PING and INFO, which show no data.</summary>
    public bool IsStatusOnly { get; init; }

    /// <summary>Replies wait for a copy, or did so during an earlier part of this batch.</summary>
    public bool AwaitsCopies { get; init; }

    /// <summary>The node that forwarded it is the copy: its reply waits for its own log and fsync policy.</summary>
    public bool IsCopiedByCaller { get; init; }
}

/// <summary>Decides when a reply may leave. It must not show a write that a failure could still take back.</summary>
internal static class ReplyRule
{
    public static ReplyWait Decide(ReplyFacts facts) => facts switch
    {
        { IsReadOnFullLog: true } => ReplyWait.None,
        { HasSlowDisk: true, IsHandedBack: true } => ReplyWait.None,
        { HasSlowDisk: true, IsStatusOnly: true } => ReplyWait.None,
        { AwaitsCopies: true, IsStatusOnly: false, IsCopiedByCaller: false } => ReplyWait.Copy,
        _ => ReplyWait.Log,
    };
}
