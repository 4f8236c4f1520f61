using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Messages;

/// <summary>The past use of a key that a client has restored.</summary>
/// <param name="Key">The storage key.</param>
/// <param name="Version">The newest version that the key had afterwards.</param>
/// <param name="Use">What the client gave.</param>
public readonly record struct RestoredKey(byte[] Key, VersionStamp Version, PastUse Use);

/// <summary>The past uses of keys that were restored at the sender. If it is lost, they count as just used.</summary>
public sealed record KeysRestored(IReadOnlyList<RestoredKey> Keys) : PeerMessage;
