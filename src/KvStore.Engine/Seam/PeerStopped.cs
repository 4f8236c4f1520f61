namespace KvStore.Engine.Seam;

/// <summary>
/// Tells the store that a connection to another node has ended and its port refuses new ones. This is only a hint: it
/// may be wrong, and a runtime need not send it.
/// </summary>
/// <param name="Address">The address of that node.</param>
public sealed record PeerStopped(Address Address) : INoSerializationVerificationNeeded;
