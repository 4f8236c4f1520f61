using System.Collections.Concurrent;
using KvStore.Actors.Remoting;

namespace KvStore.Actors.Tests.Fixtures;

/// <summary>A network without sockets: frames wait in one queue until the test delivers them.</summary>
internal sealed class MemoryNetwork
{
    private static readonly Lazy<MemoryNetwork> Shared = new(static () =>
    {
        var network = new MemoryNetwork();
        new Thread(network.DeliverAll) { IsBackground = true }.Start();
        return network;
    });

    private readonly ConcurrentDictionary<Address, MemoryTransport> _nodes = [];
    private readonly BlockingCollection<Action> _due = [];
    private readonly HashSet<Address> _cut = [];
    private int _ports = 4000;

    /// <summary>The network of tests in real time, whose own thread delivers the frames. Do not cut it.</summary>
    internal static MemoryNetwork Running => Shared.Value;

    /// <summary>The transport of one system. It replaces an earlier one at its address.</summary>
    internal ITransport Attach(TransportSettings settings) => new MemoryTransport(this, settings);

    /// <summary>Nothing reaches the node or leaves it any more.</summary>
    internal void Cut(Address node) => _cut.Add(node);

    /// <summary>It hears the others again.</summary>
    internal void Mend(Address node) => _cut.Remove(node);

    internal bool DeliverOne()
    {
        if (!_due.TryTake(out var delivery))
            return false;
        delivery();
        return true;
    }

    private void DeliverAll()
    {
        foreach (var delivery in _due.GetConsumingEnumerable())
            delivery();
    }

    private sealed class MemoryTransport(MemoryNetwork network, TransportSettings settings) : ITransport
    {
        private readonly ConcurrentDictionary<Address, MemoryAssociation> _associations = [];
        private PeerIdentity? _self;

        public PeerIdentity Self => _self!;

        public RemotingCounters Counters { get; } = new();

        private ITransportHandler Handler { get; set; } = null!;

        public Address Listen(ITransportHandler handler)
        {
            Handler = handler;
            var port = settings.Port == 0 ? Interlocked.Increment(ref network._ports) : settings.Port;
            _self = new PeerIdentity(
                new Address(settings.Protocol, settings.System, settings.Hostname, port), settings.Uid);
            network._nodes[_self.Address] = this;
            return _self.Address;
        }

        public IAssociation Associate(Address remote) =>
            _associations.GetOrAdd(remote, static (to, from) => new MemoryAssociation(from, to), this);

        public void Close(Action closed)
        {
            network._nodes.TryRemove(KeyValuePair.Create(Self.Address, this));
            closed();
        }

        internal WriteResult Send(
            MemoryAssociation association,
            Channel channel,
            string recipient,
            string? sender,
            int serializerId,
            string manifest,
            byte[] payload)
        {
            if (payload.Length > settings.MaxMessageBytes)
                return WriteResult.TooLarge;
            network._due.Add(() =>
            {
                if (Connect(association, channel) is not { } node)
                    return;
                Counters.AddOut();
                node.Handler.OnFrame(
                    Self,
                    new InboundFrame(
                        new WireName(recipient),
                        sender is null ? null : new WireName(sender),
                        serializerId,
                        new WireName(manifest),
                        payload));
            });
            return WriteResult.Queued;
        }

        // The handshake is that of the simulator's network.
        private MemoryTransport? Connect(MemoryAssociation association, Channel channel)
        {
            if (network._cut.Contains(Self.Address)
                || network._cut.Contains(association.Remote)
                || !network._nodes.TryGetValue(association.Remote, out var node))
            {
                Handler.OnFailed(association.Remote, inbound: false, "nobody is there");
                return null;
            }
            if (association.Peer == node.Self)
                return node;
            if (node.Handler.Objection(Self) is { } objection)
            {
                node.Counters.AddRefused();
                node.Handler.OnFailed(Self.Address, inbound: true, objection);
                return null;
            }
            node.Handler.OnConnected(Self, channel, inbound: true);
            association.Peer = node.Self;
            Handler.OnConnected(node.Self, channel, inbound: false);
            return node;
        }
    }

    private sealed class MemoryAssociation(MemoryTransport transport, Address remote) : IAssociation
    {
        public Address Remote => remote;

        public PeerIdentity? Peer { get; set; }

        public WriteResult Write(
            Channel channel,
            string recipient,
            string? sender,
            int serializerId,
            string manifest,
            ReadOnlySpan<byte> payload) =>
            transport.Send(this, channel, recipient, sender, serializerId, manifest, payload.ToArray());

        public void Disconnect(string reason) => Peer = null;
    }
}
