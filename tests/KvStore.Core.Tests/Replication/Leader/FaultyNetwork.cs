using KvStore.Core.Replication;
using KvStore.Core.Replication.Consensus;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;
using KvStore.Core.Tests.Replication.Consensus;

namespace KvStore.Core.Tests.Replication.Leader;

/// <summary>
/// Voters, counted from 1, whose links have lasting faults. At first n1 leads. Each node has a client that writes at
/// level one, and keeps a command in a round of its leader.
/// </summary>
internal sealed class FaultyNetwork : IDisposable
{
    /// <summary>The delay of a message that is lost.</summary>
    public const int Lost = -1;

    private readonly ConsensusStage _stage;
    private readonly Dictionary<(Replica?, Replica?), Func<PeerMessage, int>> _delays = [];
    private readonly List<(long DueMs, (IncarnationId, IncarnationId, PeerMessage) Sent)> _delayed = [];
    private readonly Dictionary<Replica, Round> _rounds = [];
    private readonly Dictionary<Replica, Client> _clients;

    public FaultyNetwork(int nodes, ReplicaSettings? settings = null)
    {
        _stage = ConsensusStage.WithTerm(nodes, (settings ?? new()) with { LeastVoters = nodes });
        _clients = Cluster.Replicas.ToDictionary(static r => r, _ => new Client { ServedMs = NowMs });
        Cluster.Loses = (from, to, message) =>
        {
            var delayMs = _delays.GetValueOrDefault((Cluster.ProcessOf(from), Cluster.ProcessOf(to)))
                ?.Invoke(message) ?? 0;
            if (delayMs > 0)
                _delayed.Add((NowMs + delayMs, (from, to, message)));
            return delayMs != 0;
        };
    }

    public ReplicaCluster Cluster => _stage.Cluster;

    public long NowMs => Cluster.NowMs;

    /// <summary>The leader of each node, as in "n2 n2 -".</summary>
    public string Leaders => string.Join(' ', Cluster.Replicas.Select(static r => r.Leadership.LeaderName ?? "-"));

    /// <summary>Each value of <see cref="Leaders"/> so far, with its time.</summary>
    public List<(long AtMs, string Leaders)> History { get; } = [];

    public Replica this[int node] => _stage[node];

    /// <summary>Sets the delay of each message in one direction.</summary>
    public void OneWay(int from, int to, Func<PeerMessage, int> delayMs) => _delays[(this[from], this[to])] = delayMs;

    public void Links(int node, int[] others, Func<PeerMessage, int> delayMs)
    {
        foreach (var other in others)
        {
            OneWay(node, other, delayMs);
            OneWay(other, node, delayMs);
        }
    }

    public void Cut(int node, params int[] others) => Links(node, others, static _ => Lost);

    public void Heal() => _delays.Clear();

    /// <summary>The longest time for which a client of these nodes has had no reply during the last run.</summary>
    public long LongestPauseMs(params int[] nodes) => nodes.Max(node => _clients[this[node]].LongestPauseMs);

    /// <summary>How often a node's client was served by another leader than before.</summary>
    public int Moves(int node) => _clients[this[node]].Moves;

    public void Run(long ms)
    {
        foreach (var client in _clients.Values)
            (client.ServedMs, client.LongestPauseMs) = (NowMs, 0);
        for (var end = NowMs + ms; NowMs < end;)
        {
            Cluster.Tick();
            Cluster.UnderWay.AddRange(_delayed.Where(m => m.DueMs <= NowMs).Select(static m => m.Sent));
            _delayed.RemoveAll(m => m.DueMs <= NowMs);
            Cluster.DeliverAll();
            foreach (var (node, client) in _clients)
                Serve(node, client);
            foreach (var node in _clients.Keys)
                Write(node);
            if (History.LastOrDefault().Leaders != Leaders)
                History.Add((NowMs, Leaders));
        }
    }

    public void Dispose() => _stage.Dispose();

    private void Write(Replica node)
    {
        if (NowMs % 300 == 0)
            Cluster.Turn(node, r => ReplicaCluster.Set(r, r.Member, "v"));
        if (node.Leadership.IsLeading && _stage.Client.IsPrepared(node))
            _rounds[node] = _stage.Client.Propose(node, static r => ReplicaCluster.Set(r, "k", "v"));
        Cluster.DeliverAll();
    }

    private void Serve(Replica node, Client client)
    {
        client.LongestPauseMs = Math.Max(client.LongestPauseMs, NowMs - client.ServedMs);
        var leader = _clients.Keys.FirstOrDefault(r => r.Incarnation == node.Leadership.Followed) ?? node;
        if (client.Round is null && _rounds.GetValueOrDefault(leader) is { } next && next != client.Last)
            (client.Round, client.Last, client.Asked) = (next, next, leader);
        if (client.Asked != leader || client.Round is not { State: not RoundState.InDoubt } round)
        {
            client.Round = null;
        }
        else if (round.State == RoundState.Committed && node.Quorum.Sequencer.Committed >= round.Entry!.Last
            && _delays.GetValueOrDefault((node, leader))?.Invoke(round.Entry) is not Lost)
        {
            client.Moves += (client.Leader ?? this[1]) == leader ? 0 : 1;
            (client.Round, client.ServedMs, client.Leader) = (null, NowMs, leader);
        }
    }

    private sealed class Client
    {
        public Round? Round { get; set; }

        public Round? Last { get; set; }

        public Replica? Asked { get; set; }

        public Replica? Leader { get; set; }

        public long ServedMs { get; set; }

        public long LongestPauseMs { get; set; }

        public int Moves { get; set; }
    }
}
