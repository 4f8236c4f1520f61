using KvStore.Node.Clients;

namespace KvStore.Node.Store;

/// <summary>The store's timer, ten times a second. A late or lost one only delays its work.</summary>
internal sealed record Tick : INoSerializationVerificationNeeded
{
    public static readonly Tick Instance = new();
}

/// <summary>
/// The store to itself: a long command gets its next slice, after whatever is queued by then. Not lost while the store
/// lives.
/// </summary>
internal sealed record NextSlice : IClientEvent
{
    public static readonly NextSlice Instance = new();
}

/// <summary>The time of a blocking command is up. If this is lost, the next tick ends the command.</summary>
internal sealed record BlockedDue : IClientEvent
{
    public static readonly BlockedDue Instance = new();
}

/// <summary>The host has read the node's settings again. If it is lost, they apply from the next start.</summary>
internal sealed record SettingsRead(NodeSettings Settings) : INoSerializationVerificationNeeded;

/// <summary>The other connections were served after long replies, so more of those may follow.</summary>
internal sealed record BurstOver : IClientEvent
{
    public static readonly BurstOver Instance = new();
}
