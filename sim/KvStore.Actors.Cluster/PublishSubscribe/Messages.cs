using System.Collections.Immutable;

namespace KvStore.Actors.PublishSubscribe;

/// <summary>
/// Sends a message to every subscriber of a topic, on every node. At most once; one who subscribes later does not get
/// it.
/// </summary>
public sealed class Publish
{
    /// <summary>Creates the message.</summary>
    public Publish(string topic, object message)
    {
        ArgumentNullException.ThrowIfNull(message);
        Topic = Names.Check(topic, nameof(topic));
        Message = message;
    }

    /// <summary>The topic.</summary>
    public string Topic { get; }

    /// <summary>What the subscribers receive.</summary>
    public object Message { get; }

    /// <inheritdoc/>
    public override string ToString() => $"Publish<topic:{Topic}, message:{Message}>";
}

/// <summary>Subscribes an actor to a topic; the sender gets a <see cref="SubscribeAck"/>.</summary>
public sealed class Subscribe
{
    /// <summary>Creates the message.</summary>
    public Subscribe(string topic, IActorRef @ref)
    {
        ArgumentNullException.ThrowIfNull(@ref);
        Topic = Names.Check(topic, nameof(topic));
        Ref = @ref;
    }

    /// <summary>The topic.</summary>
    public string Topic { get; }

    /// <summary>The subscriber.</summary>
    public IActorRef Ref { get; }

    /// <inheritdoc/>
    public override string ToString() => $"Subscribe<topic:{Topic}, ref:{Ref}>";
}

/// <summary>The subscription holds on this node; the other nodes are told soon.</summary>
public sealed class SubscribeAck(Subscribe subscribe)
{
    /// <summary>Which one.</summary>
    public Subscribe Subscribe { get; } = subscribe;

    /// <inheritdoc/>
    public override string ToString() => $"SubscribeAck<{Subscribe}>";
}

/// <summary>Takes a subscription back; the sender gets an <see cref="UnsubscribeAck"/>.</summary>
public sealed class Unsubscribe
{
    /// <summary>Creates the message.</summary>
    public Unsubscribe(string topic, IActorRef @ref)
    {
        ArgumentNullException.ThrowIfNull(@ref);
        Topic = Names.Check(topic, nameof(topic));
        Ref = @ref;
    }

    /// <summary>The topic.</summary>
    public string Topic { get; }

    /// <summary>The subscriber.</summary>
    public IActorRef Ref { get; }

    /// <inheritdoc/>
    public override string ToString() => $"Unsubscribe<topic:{Topic}, ref:{Ref}>";
}

/// <summary>The subscription is gone.</summary>
public sealed class UnsubscribeAck(Unsubscribe unsubscribe)
{
    /// <summary>Which one.</summary>
    public Unsubscribe Unsubscribe { get; } = unsubscribe;

    /// <inheritdoc/>
    public override string ToString() => $"UnsubscribeAck<{Unsubscribe}>";
}

/// <summary>Asks for the <see cref="CurrentTopics"/>.</summary>
public sealed class GetTopics
{
    private GetTopics()
    {
    }

    /// <summary>The only instance.</summary>
    public static GetTopics Instance { get; } = new();
}

/// <summary>The topics to which an actor of any node subscribes.</summary>
public sealed class CurrentTopics(IImmutableSet<string> topics)
{
    /// <summary>Their names.</summary>
    public IImmutableSet<string> Topics { get; } = topics;

    /// <inheritdoc/>
    public override string ToString() => $"CurrentTopics<{string.Join(", ", Topics)}>";
}

/// <summary>What a topic has to satisfy: it travels, so it is bounded.</summary>
internal static class Names
{
    internal static string Check(string name, string parameter)
    {
        ArgumentException.ThrowIfNullOrEmpty(name, parameter);
        // A third of the limit cannot exceed it, and the publisher of every message should not count bytes.
        if (name.Length > PubSubCodec.MaxTopicBytes / 3)
            PubSubCodec.ThrowIfTooLong(name);
        return name;
    }
}
