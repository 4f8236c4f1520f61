using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;

namespace KvStore.Serving.Messaging;

/// <summary>
/// Tells StackExchange.Redis that a node has fallen silent. A machine that loses power closes no connection, so the
/// library would go on using it until its own keep-alive fails. A message on its configuration channel has it check
/// all servers instead, and fails no command. Used on the store's turn.
/// </summary>
public sealed class TopologyHints(Replica replica, Subscriptions subscriptions, IServerInfo server)
{
    /// <summary>Listing the nodes is a tenth of a tick, and a new one is not missed sooner than this.</summary>
    private const long ListIntervalMs = 500;

    private static readonly byte[] Channel = [.. "__Booksleeve_MasterChanged"u8];
    private static readonly byte[] AnyServer = [.. "*"u8];

    private readonly PushEncoder _encoder = new();
    private List<IncarnationId> _present = [];
    private long _listAtMs;

    /// <summary>Call it about ten times a second.</summary>
    public void Tick()
    {
        var hasLostNode = !_present.TrueForAll(replica.Health.IsPresent);
        if (!hasLostNode && replica.ElapsedMs < _listAtMs)
            return;
        _listAtMs = replica.ElapsedMs + ListIntervalMs;
        _present = [.. replica.Groups.Present.Select(static node => node.Replica)];
        if (!hasLostNode)
            return;
        foreach (var session in server.Clients)
        {
            if (ChannelOf(session) is { } channel)
                Send(session, channel);
        }
    }

    // A subscription may have the application's prefix. In RESP3 the library does not subscribe, but acts all the same.
    private byte[]? ChannelOf(ClientSession session)
    {
        var names = subscriptions.NamesOf(session, SubscriptionKind.Channel);
        if (names.FirstOrDefault(static name => name.AsSpan().EndsWith(Channel)) is { } subscribed)
            return subscribed;
        return session is { IsStackExchangeRedis: true, RespVersion: 3 } ? Channel : null;
    }

    private void Send(ClientSession session, byte[] channel)
    {
        _encoder.Begin();
        subscriptions.Send(session, _encoder.Message(session.PushFormat, SubscriptionKind.Channel, channel, AnyServer));
    }
}
