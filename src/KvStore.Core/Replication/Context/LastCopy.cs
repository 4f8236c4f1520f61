namespace KvStore.Core.Replication.Context;

/// <summary>Where a replica has the keyspace that was last complete. A load must not destroy it.</summary>
internal enum LastCopy
{
    /// <summary>It never had one with entries, or has lost it.</summary>
    None,

    /// <summary>It is the keyspace, even if a rebuild has begun since.</summary>
    InKeyspace,

    /// <summary>A load has replaced it in memory. The data folder keeps it until that load is complete.</summary>
    InFolder,

    /// <summary>The load was interrupted, and <see cref="LoadRollback"/> reads it back from the folder.</summary>
    BeingRestored,

    /// <summary>It is the keyspace again, and no rebuild has set it aside since.</summary>
    Restored,
}
