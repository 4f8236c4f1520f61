namespace KvStore.Core.Replication.Context;

/// <summary>The values of <c>kv.consistency.wait-for-copy</c>.</summary>
public enum CopyMode
{
    /// <summary>No reply waits for a copy.</summary>
    Off,

    /// <summary>The replies to commands that run in the leader's order wait.</summary>
    Auto,

    /// <summary>Every reply waits, also at level one.</summary>
    On,
}
