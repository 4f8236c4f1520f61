namespace KvStore.Actors.PublishSubscribe;

internal sealed partial class PubSubRegistry<TSubscriber>
{
    private readonly SortedDictionary<string, TSubscriber[]> _topics = new(StringComparer.Ordinal);

    /// <summary>Adds a subscriber. Returns false when it subscribes to that already.</summary>
    /// <exception cref="ArgumentException">
    /// The topic is longer than <see cref="PubSubCodec.MaxTopicBytes"/>.
    /// </exception>
    public bool Subscribe(string topic, TSubscriber subscriber, long nowMs)
    {
        PubSubCodec.ThrowIfTooLong(topic);
        var subscribers = LocalSubscribers(topic);
        if (subscribers.Contains(subscriber))
            return false;
        _topics[topic] = [.. subscribers, subscriber];
        AnnounceIfChanged(topic, isPresent: true, nowMs);
        return true;
    }

    /// <summary>Removes a subscriber. Returns false when it did not subscribe to that.</summary>
    public bool Unsubscribe(string topic, TSubscriber subscriber, long nowMs)
    {
        var subscribers = LocalSubscribers(topic);
        if (!subscribers.Contains(subscriber))
            return false;
        TSubscriber[] left =
            [.. subscribers.Where(each => !EqualityComparer<TSubscriber>.Default.Equals(each, subscriber))];
        if (left.Length > 0)
            _topics[topic] = left;
        else
            _topics.Remove(topic);
        AnnounceIfChanged(topic, left.Length > 0, nowMs);
        return true;
    }

    /// <summary>A subscriber has stopped: all its subscriptions are gone. Returns how many there were.</summary>
    public int RemoveSubscriber(TSubscriber subscriber, long nowMs) =>
        _topics.Keys.ToArray().Count(topic => Unsubscribe(topic, subscriber, nowMs));

    /// <summary>
    /// This node's subscribers of the topic, in the order in which they came. The array is kept until something
    /// changes; the caller must not write to it.
    /// </summary>
    public TSubscriber[] LocalSubscribers(string topic) => _topics.TryGetValue(topic, out var local) ? local : [];

    private void AnnounceIfChanged(string topic, bool isPresent, long nowMs)
    {
        if (_own.Has(topic) != isPresent)
            Announce(topic, isPresent, nowMs);
    }
}
