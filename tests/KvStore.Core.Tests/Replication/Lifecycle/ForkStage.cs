using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;
using KvStore.Core.Tests.Replication.Consensus;

namespace KvStore.Core.Tests.Replication.Lifecycle;

/// <summary>Two majorities that commit apart: n1 with n2, and n3 with an old copy of n2, which then dies.</summary>
internal sealed class ForkStage : IDisposable
{
    private readonly ConsensusStage _stage;

    /// <summary>Leaves n1 and n4 on the left, and n3 and n5 on the right. Sessions have loaded n4 and n5.</summary>
    public ForkStage(int forgetAfterMs = 0)
    {
        _stage = ConsensusStage.WithTerm(settings: new() { LeastVoters = 3, ForgetAfterMs = forgetAfterMs });
        var copy = Cluster.Written(_stage.N2).ToList();
        Cluster.Kill(_stage.N3);
        Cluster.Turn(_stage.N1, static r => ReplicaCluster.Set(r, "plain", "left"));
        Left = [_stage.N1, Commit(_stage.N1, "left", 5, "n4", forgetAfterMs)];
        Cluster.RestoreCopy(_stage.N2.Incarnation, copy);
        Right = [Cluster.StartAgain(_stage.N3.Incarnation), Cluster.StartAgain(_stage.N2.Incarnation)];
        Cluster.Loses = (from, to, _) => IsLeft(from) != IsLeft(to);
        Connect(Right);
        Cluster.Run(10_000);
        Right[1] = Commit(Right[0], "right", 40, "n5", forgetAfterMs);
    }

    public ReplicaCluster Cluster => _stage.Cluster;

    public Replica[] Left { get; }

    public Replica[] Right { get; }

    public void Meet(Func<IncarnationId, IncarnationId, PeerMessage, bool>? loses = null)
    {
        Cluster.Loses = loses ?? (static (_, _, _) => false);
        Connect(Cluster.Replicas);
        Cluster.Run(5_000);
    }

    public Replica Restart(Replica replica, params Replica[] beside)
    {
        Cluster.Kill(replica);
        var again = Cluster.StartAgain(replica.Incarnation);
        Connect([again, .. beside]);
        return again;
    }

    public void Keep(Replica at) => Cluster.Turn(at, static r => r.Administration.KeepGeneration().ShouldBeNull());

    public void ShouldSettleOn(string value)
    {
        Cluster.Run(15_000);
        Cluster.Replicas.ShouldAllBe(static r => r.Ready && r.Administration.Rival == null);
        _stage.Values().ShouldAllBe(each => each == value);
        Cluster.CheckIdentical();
        _stage.Client.Get(Cluster.Replicas[0], "k").ShouldBe(value);
    }

    public void Dispose() => _stage.Dispose();

    public void Connect(IReadOnlyList<Replica> replicas)
    {
        foreach (var (index, one) in replicas.Index())
        {
            foreach (var other in replicas.Take(index))
                Cluster.Introduce(one, other);
        }
        foreach (var replica in replicas)
            Cluster.Turn(replica, static r => r.MemberUp(r.Member));
    }

    private bool IsLeft(IncarnationId id) => Array.Exists(Left, r => r.Incarnation == id);

    private Replica Commit(Replica at, string value, int writes, string joinerName, int forgetAfterMs)
    {
        for (var i = 0; i < writes; i++)
            _stage.Client.Set(at, "k", value).ShouldBe("OK");
        Cluster.Run(2 * forgetAfterMs);
        at.Status.Counters.ForgottenByVote.ShouldBe(Math.Sign(forgetAfterMs));
        var second = Cluster.Replicas.Single(static r => r.Administration.Settings.Name == "n2");
        var joiner = Cluster.StartUnseen(joinerName);
        Connect([at, second, joiner]);
        Cluster.Run(3_000);
        Cluster.Kill(second);
        Cluster.Turn(at, static r => r.Administration.Forget("n2").ShouldBeNull());
        Cluster.Run(3_000);
        return joiner;
    }
}
