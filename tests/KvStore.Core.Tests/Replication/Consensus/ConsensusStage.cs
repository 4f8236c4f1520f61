using KvStore.Core.Replication;
using KvStore.Core.Replication.Consensus;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Consensus;

/// <summary>Durable replicas that n1 leads, and the steps that the tests of consensus take on the key "k".</summary>
internal sealed class ConsensusStage : IDisposable
{
    private readonly Replica[] _nodes;

    public ConsensusStage(int nodes = 3, ReplicaSettings? settings = null, bool hasMajority = true)
    {
        Cluster = new ReplicaCluster(nodes, (settings ?? new ReplicaSettings()) with { Durable = true });
        _nodes = [.. Cluster.Replicas];
        Client = new QuorumClient(Cluster);
        Cluster.Run(10_000);
        (N1.Leadership.IsClaiming, N1.Leadership.IsLeading).ShouldBe((true, hasMajority));
    }

    public ReplicaCluster Cluster { get; }

    public QuorumClient Client { get; }

    public Replica N1 => _nodes[0];

    public Replica N2 => _nodes[1];

    public Replica N3 => _nodes[2];

    /// <summary>The current process of a node, counted from 1.</summary>
    public Replica this[int number] => _nodes[number - 1];

    /// <summary>Returns a stage on which n1 has a term, and every replica has synced its first entry.</summary>
    public static ConsensusStage WithTerm(int nodes = 3, ReplicaSettings? settings = null)
    {
        var stage = new ConsensusStage(nodes, settings);
        stage.Client.Get(stage.N1, "k").ShouldBe("(nil)");
        stage.Cluster.Run(1_000);
        return stage;
    }

    /// <summary>Whether a message can bring applied mutations, as opposed to a tail.</summary>
    public static bool Replicates(PeerMessage message) => message is Mutations or DigestReply;

    /// <summary>Has a leader propose a value, and delivers what is not lost.</summary>
    public Round Propose(Replica leader, string value)
    {
        var round = Client.Propose(leader, r => ReplicaCluster.Set(r, "k", value));
        Cluster.DeliverAll();
        return round;
    }

    /// <summary>Has a leader read, and delivers what is not lost.</summary>
    public Round Read(Replica leader)
    {
        var round = Client.Propose(leader, static r => ReplicaCluster.Get(r, "k"));
        Cluster.DeliverAll();
        return round;
    }

    /// <summary>What each running replica shows at level one.</summary>
    public List<string?> Values() => [.. Cluster.Replicas.Select(static r => ReplicaCluster.Get(r, "k"))];

    /// <summary>Loses the messages to and from a replica, and those that a rule names.</summary>
    public void Isolate(Replica replica, Func<IncarnationId, PeerMessage, bool>? losesTo = null) =>
        Cluster.Loses = (from, to, message) => Cluster.ProcessOf(from) == replica || Cluster.ProcessOf(to) == replica
            || losesTo?.Invoke(to, message) == true;

    /// <summary>Moves the role to a node, which then waits for promises. Its questions are lost so far.</summary>
    public void Nominate(int number)
    {
        Cluster.Loses = static (_, _, message) => message is Prepare;
        Cluster.Turn(N1, r => r.Leadership.MoveTo($"n{number}").ShouldBeNull());
        Cluster.Run(200);
        (this[number].Leadership.WantsTerm, this[number].Leadership.IsLeading).ShouldBe((true, false));
    }

    /// <summary>Runs until a claimant has repeated its question, and returns the promises that were sent.</summary>
    public List<Promise> CollectPromises()
    {
        var promises = new List<Promise>();
        for (var ticks = 0; ticks < 2; ticks++)
        {
            Cluster.Tick();
            promises.AddRange(Cluster.DeliverSeen().OfType<Promise>());
        }
        return promises;
    }

    public void Heal(long runMs = 5_000)
    {
        Cluster.Loses = static (_, _, _) => false;
        Cluster.Run(runMs);
    }

    /// <summary>Cuts a node's power and starts it again, optionally from a snapshot alone.</summary>
    public void Restart(int number, bool fromSnapshot = false, long aheadMs = 0)
    {
        var replica = this[number];
        if (fromSnapshot)
        {
            do
                Cluster.StepSnapshot(replica);
            while (Cluster.IsSnapshotting(replica));
        }

        Cluster.Kill(replica);
        StartAgain(number, aheadMs);
    }

    /// <summary>Starts a node that was killed, with what it had synced.</summary>
    public void StartAgain(int number, long aheadMs = 0)
    {
        var again = Cluster.StartAgain(this[number].Incarnation, syncedOnly: true);
        Cluster.AheadMs[again] = aheadMs;
        _nodes[number - 1] = Cluster.Join(again);
    }

    public void ChangeVoters(Replica at, string? added, string? removed, long runMs = 5_000)
    {
        Cluster.Turn(at, r => r.Administration.ChangeVoters(added, removed).ShouldBeNull());
        Cluster.Run(runMs);
    }

    public void Dispose() => Cluster.Dispose();
}
