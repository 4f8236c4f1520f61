namespace KvStore.Node.Shards;

/// <summary>
/// The shard to itself, when a mutation, acknowledgement or frame is pending. It is handled after whatever is queued
/// by then, so that one message to the peers carries all of that. Not lost while the store lives.
/// </summary>
internal sealed record Flush : INoSerializationVerificationNeeded
{
    public static readonly Flush Instance = new();
}

/// <summary>The shard's timer while a round has asked only some voters. A late one only delays that round.</summary>
internal sealed record HedgeDue : INoSerializationVerificationNeeded
{
    public static readonly HedgeDue Instance = new();
}
