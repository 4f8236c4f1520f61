using KvStore.Serving.Sessions;

namespace KvStore.Serving.Messaging;

/// <summary>
/// What the subscriptions of a node need of the process around them. Called on the store's turn only.
/// </summary>
public interface ISubscriptionsHost
{
    /// <summary>Sends a message to the subscribers of the other nodes, as they can be reached.</summary>
    void Forward(bool isSharded, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message);

    /// <summary>A connection did not keep up and is closed; it had so many bytes to read.</summary>
    void OnCutOff(ClientSession session, long bytes);
}
