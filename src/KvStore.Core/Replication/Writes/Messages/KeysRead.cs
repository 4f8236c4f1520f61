namespace KvStore.Core.Replication.Messages;

/// <summary>Storage keys that the sender's clients have read. If it is lost, they may be evicted sooner.</summary>
public sealed record KeysRead(IReadOnlyList<byte[]> Keys) : PeerMessage;
