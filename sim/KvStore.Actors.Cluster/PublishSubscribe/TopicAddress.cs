namespace KvStore.Actors.PublishSubscribe;

/// <summary>
/// The name under which other nodes reach this node's subscribers of a topic. A connection numbers the names of
/// recipients, so the topic costs two bytes in a frame, and the published message needs no envelope around it:
/// <code>
/// path of the mediator | "/$t/" topic
/// </code>
/// No actor has such a name: names of actors do not begin with <c>$</c> unless the engine makes them.
/// </summary>
internal static class TopicAddress
{
    private const string Marker = "/$";
    private const string TopicMark = "t/";

    internal static string PrefixOf(ActorPath mediator) => mediator + Marker;

    internal static string Of(ActorPath mediator, string topic) => PrefixOf(mediator) + TopicMark + topic;

    /// <summary>The reference for what stands behind the prefix; dead letters where it names no topic.</summary>
    internal static ActorRefBase Parse(string rest, IActorRef mediator) =>
        rest.StartsWith(TopicMark, StringComparison.Ordinal)
        ? new TopicRef(mediator, rest[TopicMark.Length..])
        : ((IInternalActorRef)mediator).Provider!.Impl.DeadLettersRef;
}

/// <summary>
/// The reference to this node's subscribers of a topic: it tells the mediator what another node has published.
/// </summary>
internal sealed class TopicRef(IActorRef mediator, string topic) : ActorRefBase(mediator.Path)
{
    protected override void TellInternal(object message, IActorRef? sender) =>
        mediator.Tell(new Delivery(topic, message), sender);
}

/// <summary>A message of another node's publisher, for this node's subscribers alone.</summary>
internal sealed class Delivery(string topic, object message) : INoSerializationVerificationNeeded
{
    internal string Topic => topic;

    internal object Message => message;
}
