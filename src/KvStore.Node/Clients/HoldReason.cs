using KvStore.Node.Shards;

namespace KvStore.Node.Clients;

/// <summary>What the <see cref="ReplyGate"/> waits for before it lets something pass.</summary>
internal enum HoldReason
{
    /// <summary>A batch would write, and the clock reservation that its versions need is not synced yet.</summary>
    ClockReservation,

    /// <summary>A batch would write or publish, and the peers are too far behind.</summary>
    WriteWindow,

    /// <summary>The next command of a batch waits for something: a snapshot to end, or peers to have a write.</summary>
    Suspension,

    /// <summary>
    /// A batch was executed, and what its replies say is not yet as safe as <c>kv.log.fsync</c> asks.
    /// </summary>
    Sync,

    /// <summary>A batch changed a subscription, script or setting, and a live peer does not know yet.</summary>
    Announcement,

    /// <summary>A message to peers promises what is not written yet, while the log changes its segment.</summary>
    SegmentChange,
}
