namespace KvStore.Node.Shards;

/// <summary>
/// The shard to itself, when the first mutation or acknowledgement is pending. It is handled after whatever is queued
/// by then, so that one message to the peers carries all of that. Not lost while the store lives.
/// </summary>
internal sealed record Flush : INoSerializationVerificationNeeded
{
    public static readonly Flush Instance = new();
}
