namespace KvStore.Core.Replication.Lifecycle;

/// <summary>Why a replica's data cannot be merged with its peers'.</summary>
public enum DiscardCause
{
    /// <summary>It was forgotten, so it has missed deletions. It may have writes that the peers lack.</summary>
    Forgotten,

    /// <summary>It lacks data that it had synced, as an outdated copy of its folder does.</summary>
    Outdated,

    /// <summary>Both have committed different writes under one number.</summary>
    Forked,

    /// <summary>It belongs to a separately founded database.</summary>
    OtherDatabase,

    /// <summary>It is a part of a load whose donor is gone.</summary>
    InterruptedLoad,
}
