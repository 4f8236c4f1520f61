namespace KvStore.Core.Replication.MutationStreams;

/// <summary>The state of <see cref="CopyWait"/>. Operators see these names in lower case.</summary>
public enum CopyState
{
    /// <summary>The setting is off.</summary>
    Off,

    /// <summary>Replies wait for a copy.</summary>
    On,

    /// <summary>No peer has confirmed in time, so replies do not wait until one does.</summary>
    Alone,

    /// <summary>The same, but writes are refused because of <c>min-replicas-to-write</c>.</summary>
    Refusing,
}
