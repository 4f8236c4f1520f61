using KvStore.Core.Log;

namespace KvStore.Node.Log;

/// <summary>A message for the store's log: a completion of the disk, or the next step of a long task.</summary>
internal interface ILogEvent : INoSerializationVerificationNeeded;

/// <summary>
/// The store to itself while it reads its data folder: one step, so that messages in between are answered. Not lost.
/// </summary>
internal sealed record RecoverStep : ILogEvent
{
    public static readonly RecoverStep Instance = new();
}

/// <summary>The store's timer while a snapshot is taken: one chunk. A late one only delays the snapshot.</summary>
internal sealed record SnapshotStep : ILogEvent
{
    public static readonly SnapshotStep Instance = new();
}

/// <summary>The store to itself while writers wait for a snapshot: one chunk, without the timer. Not lost.</summary>
internal sealed record AwaitedSnapshotStep : ILogEvent
{
    public static readonly AwaitedSnapshotStep Instance = new();
}

/// <summary>The store to itself while it rolls a load back: the next part. Not lost.</summary>
internal sealed record RollbackStep : ILogEvent
{
    public static readonly RollbackStep Instance = new();
}

/// <summary>The store to itself while it writes a set-aside backup: the next part. Not lost.</summary>
internal sealed record SetAsideStep : ILogEvent
{
    public static readonly SetAsideStep Instance = new();
}

/// <summary>
/// The disk to the store: a request that the store had submitted is done, or failed. Not lost while the store lives.
/// </summary>
internal sealed record DiskCompleted(DiskDone Done) : ILogEvent;
