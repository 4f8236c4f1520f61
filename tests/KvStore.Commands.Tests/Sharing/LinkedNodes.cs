using System.Text;
using KvStore.Core;
using KvStore.Core.Replication.Messages;
using KvStore.Protocol.Peer;
using KvStore.Serving.Messaging;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;

namespace KvStore.Commands.Tests.Sharing;

/// <summary>Nodes with linked subscriptions and scripts, on a network that the test controls.</summary>
internal sealed class LinkedNodes
{
    private const int UpdateBytes = 128;
    private const int MaxItemBytes = 2 << 20;

    private ulong _lastId;

    public LinkedNodes(int count)
    {
        for (var i = 0; i < count; i++)
            Start();
        Settle();
    }

    public List<Node> Nodes { get; } = [];

    public List<SharedUpdate> InFlight { get; } = [];

    public long NowMs { get; private set; } = 1000;

    public Node this[int index] => Nodes[index];

    public Node Start()
    {
        var node = new Node(this, new IncarnationId(++_lastId));
        Nodes.Add(node);
        SeeAll();
        return node;
    }

    public void Stop(Node node)
    {
        Nodes.Remove(node);
        SeeAll();
    }

    public void SeeAll() => Nodes.ForEach(node => node.See([.. Nodes.Where(other => other != node)]));

    public void Tick(long ms = 100)
    {
        NowMs += ms;
        Nodes.ForEach(static node => node.Flush());
    }

    public void Deliver(int index, bool keepsCopy = false)
    {
        var update = InFlight[index];
        if (!keepsCopy)
            InFlight.RemoveAt(index);
        var decoded = (SharedUpdate)PeerCodec.Decode(PeerCodec.Encode(update), PeerCodec.Manifest(update));
        if (Nodes.Find(node => node.Id == update.Receiver) is not { } receiver)
            return;
        receiver.Links.Receive(receiver.Id, decoded);
        receiver.Flush();
    }

    /// <summary>Delivers messages in order until there is none, without any time passing.</summary>
    public void Settle(Predicate<SharedUpdate>? loses = null)
    {
        Tick(0);
        for (var delivered = 0; InFlight.Count > 0; delivered++)
        {
            delivered.ShouldBeLessThan(10_000, "the nodes never come to rest");
            if (loses?.Invoke(InFlight[0]) == true)
                InFlight.RemoveAt(0);
            else
                Deliver(0);
        }
    }

    /// <summary>Lets every retry timer expire, and settles.</summary>
    public void Heal()
    {
        Settle();
        Tick(2000);
        Settle();
    }

    internal sealed class Node
    {
        private readonly LinkedNodes _network;

        public Node(LinkedNodes network, IncarnationId id)
        {
            (_network, Id) = (network, id);
            Links = new PeerLinks(() => network.NowMs, UpdateBytes, MaxItemBytes);
            SharedSubscriptions.Connect(Subscriptions, Links);
            Scripts = new SharedScripts(new TestScripts(), Links, () => network.NowMs + ClockAheadMs);
        }

        public IncarnationId Id { get; }

        public PeerLinks Links { get; }

        public Subscriptions Subscriptions { get; } = new TestChannels().Subscriptions;

        public SharedScripts Scripts { get; }

        public ClientSession Client { get; } = TestStore.Connect(1);

        public long ClockAheadMs { get; set; }

        public IEnumerable<string> ScriptTexts =>
            Scripts.All.Select(static s => Encoding.ASCII.GetString(s.Text.Span)).Order(StringComparer.Ordinal);

        public void See(params Node[] peers) => Links.SetPeers([.. peers.Select(static peer => peer.Id)]);

        public void Flush() => Links.Flush(Id, _network.InFlight.Add);

        public void Subscribe(string name, SubscriptionKind kind = SubscriptionKind.Channel) =>
            Subscriptions.Subscribe(Client, kind, Encoding.ASCII.GetBytes(name));

        public void Unsubscribe(string name) =>
            Subscriptions.Unsubscribe(Client, SubscriptionKind.Channel, Encoding.ASCII.GetBytes(name));

        public long Count(string name) =>
            Subscriptions.CountSubscribers(SubscriptionKind.Channel, Encoding.ASCII.GetBytes(name));

        public void Load(string text) => Scripts.Load(Encoding.ASCII.GetBytes(text), out _);
    }
}
