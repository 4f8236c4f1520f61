namespace KvStore.Commands.Sessions;

/// <summary>The part of flow control for which a connection waits. Reports show the name in lower case.</summary>
public enum SlowReason
{
    /// <summary>It does not wait.</summary>
    None,

    /// <summary>The memory budget has no room for its request or its reply.</summary>
    Memory,

    /// <summary>The write window is full.</summary>
    Writes,

    /// <summary>Another node has yet to take earlier published messages.</summary>
    Messages,
}
