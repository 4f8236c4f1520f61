using System.Text;
using KvStore.Commands.Values;
using KvStore.Core.Memory;
using KvStore.Protocol.Peer;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;

namespace KvStore.Serving.Messaging;

/// <summary>
/// The subscriptions of one node's connections, and the delivery of messages to them. A connection that is slow is no
/// burden to the others: its messages wait in its own queue, and when that is full the connection is closed.
/// </summary>
/// <param name="host">The process around.</param>
public sealed class Subscriptions(ISubscriptionsHost host) : ISubscriptions
{
    /// <summary>
    /// What the names of one connection may take: more than any client needs, and a bound on what it can make a node
    /// hold.
    /// </summary>
    public const int MaxNameBytes = 64 << 20;

    /// <summary>A subscription costs this beside its name, or names of no length would be free.</summary>
    private const int EntryBytes = 128;

    /// <summary>Queueing a message for a subscriber takes a node about as long as receiving this much.</summary>
    private const int DeliveryBytes = 16;

    private readonly SubscriptionIndex[] _kinds = [new(), new(), new()];

    // Subscriptions to Sentinel's events on its port. They get no message of an application, and peers are not told.
    private readonly SubscriptionIndex[] _ofSentinel = [new(), new(), new()];
    private readonly Dictionary<ClientSession, long> _nameBytes = [];
    private readonly PushEncoder _encoder = new();
    private readonly List<ClientSession> _overrun = [];
    private readonly List<ClientSession> _monitors = [];
    private readonly List<byte[]> _matches = [];

    /// <inheritdoc/>
    public long CutOff { get; private set; }

    /// <summary>The cost of all published messages to the other nodes: their bytes and their deliveries.</summary>
    public long PublishedBytes { get; private set; }

    /// <summary>Wakes the batch of a waiting connection, which then takes a message to its client.</summary>
    public Action<ClientSession>? Pushed { get; set; }

    /// <summary>Counts the pushes that wait.</summary>
    public PushMemory Memory { get; set; } = new(new(), static () => []);

    /// <summary>Lets subscribers go on at another node.</summary>
    public Bookmarks Bookmarks => field ??= new(this);

    /// <summary>True while a connection is told of every command.</summary>
    internal bool HasMonitors => _monitors.Count > 0;

    /// <summary>Called when there is another monitor, or one less.</summary>
    internal Action? MonitorsChanged { get; set; }

    /// <summary>Called when the number of this node's subscribers to a name has changed.</summary>
    internal Action<SubscriptionKind, ReadOnlySpan<byte>>? CountChanged { get; set; }

    /// <summary>The subscribers of other nodes.</summary>
    internal PeerSubscriptions Peers { get; } = new();

    /// <summary>True while no client of this node has subscribed to ordinary channels.</summary>
    public bool IsSilent => Of(SubscriptionKind.Channel).All.Count == 0 && Of(SubscriptionKind.Pattern).All.Count == 0;

    /// <inheritdoc/>
    public long Publish(bool isSharded, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message)
    {
        var elsewhere = Peers.CountReceivers(isSharded, channel);
        PublishedBytes += channel.Length + message.Length + (DeliveryBytes * (elsewhere + 1L));
        host.Forward(isSharded, channel, message);
        return Deliver(isSharded, channel, message) + elsewhere;
    }

    /// <inheritdoc/>
    public long CountReceivers(bool isSharded, ReadOnlySpan<byte> channel)
    {
        var receivers = Peers.CountReceivers(isSharded, channel)
            + CountLocalSubscribers(isSharded ? SubscriptionKind.ShardChannel : SubscriptionKind.Channel, channel);
        if (isSharded)
            return receivers;
        foreach (var (pattern, subscribers) in Of(SubscriptionKind.Pattern).All)
            receivers += GlobPattern.IsMatch(pattern, channel) ? subscribers.Count : 0;
        return receivers;
    }

    /// <summary>Sends a message to subscribers of this node only; how many get it.</summary>
    /// <param name="isSharded">Whether it is a shard channel.</param>
    /// <param name="channel">The channel.</param>
    /// <param name="message">The message.</param>
    /// <param name="skipsClusterClients">True for only the connections that have asked for forwarding.</param>
    public int Deliver(
        bool isSharded, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message, bool skipsClusterClients = false)
    {
        var kind = isSharded ? SubscriptionKind.ShardChannel : SubscriptionKind.Channel;
        var receivers = 0;
        _encoder.Begin();
        foreach (var session in Of(kind).Of(channel))
        {
            if (skipsClusterClients && !session.WantsForwarding)
                continue;
            if (Bookmarks.Admits(session))
                Push(session, _encoder.Message(session.PushFormat, kind, channel, message));
            receivers++;
        }
        if (!isSharded)
            receivers += DeliverByPattern(channel, message, skipsClusterClients);
        CloseOverrun();
        Bookmarks.EndMessage();
        return receivers;
    }

    /// <inheritdoc/>
    public byte[] BeginPositions(ClientSession session)
    {
        ArgumentNullException.ThrowIfNull(session);
        return Bookmarks.Begin(session);
    }

    /// <inheritdoc/>
    public void EndPositions(ClientSession session) => Bookmarks.End(session);

    /// <inheritdoc/>
    public bool TryResume(ClientSession session, ReadOnlySpan<byte> position)
    {
        ArgumentNullException.ThrowIfNull(session);
        return Bookmarks.TryResume(session, position);
    }

    /// <summary>Sends a message to one connection, for each of its subscriptions that matches.</summary>
    internal void DeliverTo(ClientSession session, PublishedMessage message)
    {
        var kind = message.IsSharded ? SubscriptionKind.ShardChannel : SubscriptionKind.Channel;
        _encoder.Begin();
        if (Of(kind).Of(message.Channel).Contains(session) && Bookmarks.Admits(session))
            Push(session, _encoder.Message(session.PushFormat, kind, message.Channel, message.Content));
        foreach (var pattern in message.IsSharded ? [] : Of(SubscriptionKind.Pattern).NamesOf(session))
        {
            _encoder.Begin();
            if (GlobPattern.IsMatch(pattern, message.Channel) && Bookmarks.Admits(session))
                Push(session, _encoder.PatternMessage(session.PushFormat, pattern, message.Channel, message.Content));
        }
        CloseOverrun();
        Bookmarks.EndMessage();
    }

    /// <inheritdoc/>
    public bool Subscribe(ClientSession session, SubscriptionKind kind, ReadOnlySpan<byte> name)
    {
        ArgumentNullException.ThrowIfNull(session);
        var taken = _nameBytes.GetValueOrDefault(session);
        if (taken + name.Length + EntryBytes > MaxNameBytes)
            return false;
        if (IndexFor(session, kind, name).Add(session, name))
        {
            _nameBytes[session] = taken + name.Length + EntryBytes;
            CountChanged?.Invoke(kind, name);
        }
        Count(session);
        return true;
    }

    /// <inheritdoc/>
    public void Unsubscribe(ClientSession session, SubscriptionKind kind, ReadOnlySpan<byte> name)
    {
        ArgumentNullException.ThrowIfNull(session);
        if (!Of(kind).Remove(session, name) && !_ofSentinel[(int)kind].Remove(session, name))
            return;
        _nameBytes[session] -= name.Length + EntryBytes;
        CountChanged?.Invoke(kind, name);
        Count(session);
        if (!session.IsSubscribed)
            _nameBytes.Remove(session);
    }

    /// <inheritdoc/>
    public void Monitor(ClientSession session)
    {
        ArgumentNullException.ThrowIfNull(session);
        session.IsMonitor = true;
        _monitors.Add(session);
        MonitorsChanged?.Invoke();
    }

    /// <inheritdoc/>
    public void Send(ClientSession session, byte[] message)
    {
        ArgumentNullException.ThrowIfNull(session);
        if (session.Closing)
            return;
        Push(session, message);
        CloseOverrun();
    }

    /// <summary>Disconnects the subscribers, whose only sign of a lost message that is. Returns their number.</summary>
    public int CloseAll()
    {
        var sessions = _nameBytes.Keys.Where(static session => session.SentinelOffset == 0).ToList();
        sessions.ForEach(Disconnect);
        return sessions.Count;
    }

    /// <summary>Sends an event of Sentinel, whose text depends on the port to which a subscriber has come.</summary>
    internal void DeliverEvent(byte[] channel, Func<ClientSession, string> describe)
    {
        foreach (var session in _ofSentinel[(int)SubscriptionKind.Channel].Of(channel))
            Push(session, _encoder.Message(session.PushFormat, SubscriptionKind.Channel, channel, Begin(session)));
        foreach (var (pattern, subscribers) in _ofSentinel[(int)SubscriptionKind.Pattern].All)
        {
            foreach (var session in GlobPattern.IsMatch(pattern, channel) ? subscribers : [])
                Push(session, _encoder.PatternMessage(session.PushFormat, pattern, channel, Begin(session)));
        }
        CloseOverrun();

        byte[] Begin(ClientSession session)
        {
            _encoder.Begin();
            return Encoding.UTF8.GetBytes(describe(session));
        }
    }

    /// <summary>Sends a line to the monitors.</summary>
    internal void TellMonitors(ReadOnlySpan<byte> line)
    {
        _encoder.Begin();
        foreach (var monitor in _monitors)
            Push(monitor, _encoder.Line(monitor.PushFormat, line));
        CloseOverrun();
    }

    /// <inheritdoc/>
    public void Leave(ClientSession session)
    {
        ArgumentNullException.ThrowIfNull(session);
        if (session.IsMonitor)
        {
            session.IsMonitor = false;
            _monitors.Remove(session);
            MonitorsChanged?.Invoke();
        }
        if (!_nameBytes.Remove(session))
            return;
        foreach (var kind in Enum.GetValues<SubscriptionKind>())
        {
            var names = NamesOf(session, kind);
            Of(kind).Remove(session);
            _ofSentinel[(int)kind].Remove(session);
            foreach (var name in names)
                CountChanged?.Invoke(kind, name);
        }
        Count(session);
    }

    /// <inheritdoc/>
    public IReadOnlyCollection<byte[]> NamesOf(ClientSession session, SubscriptionKind kind) =>
        _ofSentinel[(int)kind].NamesOf(session) is { Count: > 0 } events
            ? [.. events, .. Of(kind).NamesOf(session)]
            : Of(kind).NamesOf(session);

    /// <inheritdoc/>
    public IReadOnlyCollection<byte[]> Names(SubscriptionKind kind) => Of(kind).Names;

    /// <inheritdoc/>
    public IEnumerable<byte[]> NamesInCluster(SubscriptionKind kind) =>
        Names(kind).Union(Peers.Names(kind), BytesComparer.Instance);

    /// <inheritdoc/>
    public long CountSubscribers(SubscriptionKind kind, ReadOnlySpan<byte> name) =>
        CountLocalSubscribers(kind, name) + Peers.CountSubscribers(kind, name);

    /// <inheritdoc/>
    public int CountLocalSubscribers(SubscriptionKind kind, ReadOnlySpan<byte> name) => Of(kind).Of(name).Count;

    private SubscriptionIndex Of(SubscriptionKind kind) => _kinds[(int)kind];

    private SubscriptionIndex IndexFor(ClientSession session, SubscriptionKind kind, ReadOnlySpan<byte> name) =>
        session.SentinelOffset > 0 && SentinelEvents.Matches(kind, name) ? _ofSentinel[(int)kind] : Of(kind);

    private int CountOf(ClientSession session, SubscriptionKind kind) =>
        Of(kind).NamesOf(session).Count + _ofSentinel[(int)kind].NamesOf(session).Count;

    private int DeliverByPattern(ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message, bool skipsClusterClients)
    {
        var (receivers, patterns) = (0, Of(SubscriptionKind.Pattern));
        _matches.Clear();
        foreach (var (pattern, _) in patterns.All)
        {
            if (GlobPattern.IsMatch(pattern, channel))
                _matches.Add(pattern);
        }
        foreach (var pattern in _matches)
        {
            // Each pattern has its own copy of the message, so room is made before each.
            CloseOverrun();
            _encoder.Begin();
            foreach (var session in patterns.Of(pattern))
            {
                if (skipsClusterClients && !session.WantsForwarding)
                    continue;
                if (Bookmarks.Admits(session))
                    Push(session, _encoder.PatternMessage(session.PushFormat, pattern, channel, message));
                receivers++;
            }
        }
        return receivers;
    }

    private void Push(ClientSession session, byte[] message)
    {
        if (session.Pushes is { } queue && !Memory.TryAdd(queue, session.PushFormat, message))
            _overrun.Add(session);
        else if (session is not { Wait: null, Continuation: null })
            Pushed?.Invoke(session);
    }

    // Not while its subscriptions are gone over.
    private void CloseOverrun()
    {
        if (_overrun.Count == 0 && !Memory.IsExhausted)
            return;
        _overrun.ForEach(Close);
        _overrun.Clear();
        foreach (var session in Memory.IsExhausted ? Memory.Behind.TakeWhile(_ => Memory.IsExhausted) : [])
            Close(session);
    }

    private void Close(ClientSession session)
    {
        // It may have been to get the message more than once.
        if (session is { Closing: true, IsListener: false })
            return;
        CutOff++;
        host.OnCutOff(session, session.Pushes!.Bytes);
        Disconnect(session);
    }

    private void Disconnect(ClientSession session)
    {
        session.Closing = true;
        session.Pushes?.Discard();
        session.Pushes?.CutOff();
        Leave(session);
    }

    private void Count(ClientSession session)
    {
        session.Subscribed(new SubscriptionCounts(
            CountOf(session, SubscriptionKind.Channel),
            CountOf(session, SubscriptionKind.Pattern),
            CountOf(session, SubscriptionKind.ShardChannel)));
        if (!session.IsSubscribed)
            Bookmarks.End(session);
    }
}
