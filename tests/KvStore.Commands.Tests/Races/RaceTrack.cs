using System.Text;
using KvStore.Commands.Tests.Differential;
using KvStore.Commands.Tests.Routing;
using KvStore.Core;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;

namespace KvStore.Commands.Tests.Races;

/// <summary>The nodes of the two clients, and whether the second waits for the reply to the first.</summary>
internal sealed record Placement(int Groups, string First, string Second, bool IsInTurn);

/// <summary>A healthy cluster that loses no message, and delivers mutations as late as it can.</summary>
internal sealed class RaceTrack : IDisposable
{
    /// <summary>Long enough for the nodes to have a leader and the newest protocol.</summary>
    public const int StartupMs = 10_000;

    // The statuses that follow a tick let the nodes trim their backlogs.
    private const int RacesPerTick = 50;

    private readonly Interpreters _lua = new();
    private readonly TestGroups _nodes;
    private readonly Dictionary<string, (Racer First, Racer Second, IncarnationId Node)> _racers =
        new(StringComparer.Ordinal);

    private readonly string[] _replicas;
    private int _races;

    /// <summary>Starts groups of three nodes.</summary>
    /// <param name="groups">One or two.</param>
    /// <param name="levels">The arguments of CONSISTENCY for the racing clients; null for the defaults.</param>
    public RaceTrack(int groups, string? levels = null)
    {
        _nodes = groups == 1
            ? TestGroups.OfDefaultGroup(["g1-1", "g1-2", "g1-3"], settings: null, _lua.Create)
            : new(groups, replicas: 3, scripts: _lua.Create);
        _nodes.Run(StartupMs);
        var slot = Slot.OfKey(Encoding.ASCII.GetBytes(Move.Key));
        var (own, other) = groups == 1 || _nodes.Cluster.Map.OwnerOf(slot).Name == "g1" ? ("g1", "g2") : ("g2", "g1");
        Add("leader", $"{own}-1", levels);
        Add("follower", $"{own}-2", levels);
        Add("other follower", $"{own}-3", levels);
        _replicas = [.. _racers.Keys];
        _nodes[$"{own}-1"].Replica.Leadership.IsLeading.ShouldBeTrue();
        List<(string First, string Second)> nodes =
            [("follower", "other follower"), ("leader", "follower"), ("follower", "leader")];
        if (groups > 1)
        {
            Add("foreign leader", $"{other}-1", levels);
            Add("foreign follower", $"{other}-2", levels);
            nodes.Add(("foreign follower", "follower"));
            nodes.Add(("leader", "foreign follower"));
            nodes.Add(("foreign leader", "foreign follower"));
        }
        Placements =
        [
            .. nodes.Select(pair => new Placement(groups, pair.First, pair.Second, IsInTurn: false)),
            .. nodes.Select(pair => new Placement(groups, pair.First, pair.Second, IsInTurn: true)),
        ];
        // These nodes lack the actor that shares scripts.
        foreach (var (racer, _, _) in _racers.Values)
            racer.Call(Move.Definitions).ShouldAllBe(static reply => !reply.IsError);
    }

    public IReadOnlyList<Placement> Placements { get; }

    /// <summary>False for SWAPDB on several groups, which is refused.</summary>
    public bool Supports(Pair pair) =>
        Placements[0].Groups == 1 || !pair.First.Specs.Concat(pair.Second.Specs).Any(static s => s.Name == "swapdb");

    /// <summary>Races a pair. The replicas have converged if there is exactly one outcome.</summary>
    public Outcome[] Run(Pair pair, Placement placement)
    {
        var (first, second) = (_racers[placement.First].First, _racers[placement.Second].Second);
        if (++_races % RacesPerTick == 0)
            _nodes.Tick();
        pair.Prepare(_racers["leader"].First.Call);
        DeliverAll();
        first.Call(pair.First.Before);
        second.Call(pair.Second.Before);

        var (firstNode, secondNode) = (_racers[placement.First].Node, _racers[placement.Second].Node);
        _nodes.Delays = (to, message) =>
            Lateness(to.Incarnation, message) > _nodes.Net.UnderWay.Min(sent => Lateness(sent.To, sent.Message));
        first.Begin(pair.First.Commands);
        _nodes.RunUntil(() => !placement.IsInTurn || !first.IsWaiting);
        second.Begin(pair.Second.Commands);
        var firstReplies = Move.Print(pair.First.Commands, first.Await());
        var secondReplies = Move.Print(pair.Second.Commands, second.Await());
        DeliverAll();

        // A follower answers these reads from its own replica.
        var states = _replicas.Select(node => Pair.ReadState(_racers[node].First.Call));
        return [.. states.Select(state => new Outcome(firstReplies, secondReplies, state)).Distinct()];

        // A mutation arrives only when nothing else can, and first where a client may be waiting for it.
        int Lateness(IncarnationId to, PeerMessage message) => message is not Mutations ? 0
            : (to == firstNode && first.IsWaiting) || (to == secondNode && second.IsWaiting) ? 1
            : 2;
    }

    public void Dispose()
    {
        _nodes.Dispose();
        _lua.Dispose();
    }

    private void Add(string role, string node, string? levels)
    {
        _racers.Add(role, (Connect(), Connect(), _nodes[node].Replica.Incarnation));

        Racer Connect()
        {
            var client = _nodes.Connect(node);
            if (levels is not null)
                client.Lines($"CONSISTENCY {levels}").ShouldBe("OK");
            return new(client);
        }
    }

    private void DeliverAll()
    {
        _nodes.Delays = static (_, _) => false;
        _nodes.RunUntil(() => _nodes.Net.UnderWay.Count == 0);
    }
}
