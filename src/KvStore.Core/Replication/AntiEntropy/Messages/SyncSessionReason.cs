namespace KvStore.Core.Replication.Messages;

/// <summary>Why a replica compares its keyspace with a peer's, by rising urgency.</summary>
public enum SyncSessionReason : byte
{
    /// <summary>It does not.</summary>
    None,

    /// <summary>The interval has passed.</summary>
    Periodic,

    /// <summary>The peer was out of reach, has just begun to serve, or may have a value that is missing here.</summary>
    Returned,

    /// <summary>The peer says that it holds what is missing here. Such a session never ends in an invitation.</summary>
    Invited,

    /// <summary>An operator has asked for it.</summary>
    Requested,

    /// <summary>Something is missing that no backlog reaches.</summary>
    Gap,

    /// <summary>Memory has changed by itself here, and the peer may have what was there.</summary>
    Suspect,

    /// <summary>This replica can't serve before.</summary>
    Loading,
}
