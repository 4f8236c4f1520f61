using KvStore.Actors.Event;

namespace KvStore.Actors.PublishSubscribe;

/// <summary>What is published goes to every subscriber. The publisher stays the sender, on every node.</summary>
internal sealed partial class MediatorActor
{
    private void OnPublish(Publish publish)
    {
        var sender = Publisher;
        var local = _registry.LocalSubscribers(publish.Topic);
        foreach (var subscriber in local)
            subscriber.Tell(publish.Message, sender);
        var nodes = _registry.RemoteNodes(publish.Topic);
        if (nodes.Length > 0)
            _routes.Publish(publish.Topic, nodes, publish.Message, sender);
        else if (local.Length == 0)
            Refuse(publish.Message);
    }

    private void OnDelivery(Delivery delivery)
    {
        foreach (var subscriber in _registry.LocalSubscribers(delivery.Topic))
            subscriber.Tell(delivery.Message, Publisher);
    }

    private void Refuse(object message)
    {
        if (_tellsDeadLetters)
            _system.PublishDeadLetter(new DeadLetter(message, Sender, Self));
    }
}
