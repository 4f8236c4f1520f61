using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Consensus;

public sealed class VoterRollTests : IDisposable
{
    private readonly ReplicaCluster _cluster = Formed(new ReplicaSettings { Durable = true, LeastVoters = 3 });

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void A_replica_that_joins_while_a_voter_is_away_does_not_stop_the_quorum_and_votes_when_that_is_back()
    {
        var away = _cluster.Replicas[2];
        Isolate(away);
        var fourth = _cluster.Start("n4");
        _cluster.Run(30_000);
        (fourth.Ready, fourth.Quorum.IsVoting).ShouldBe((true, false));
        new QuorumClient(_cluster).Set(_cluster.Replicas[0], "k", "1").ShouldBe("OK");
        // It asks the voters as any other.
        new QuorumClient(_cluster).Get(fourth, "k").ShouldBe("1");

        Heal(away);
        _cluster.Run(10_000);
        _cluster.Replicas.ShouldAllBe(static r => r.Quorum.IsVoting);
        VotersOf(away).ShouldBe(["n1", "n2", "n3", "n4"]);
    }

    [Fact]
    public void An_operator_replaces_a_voter_in_one_step_and_what_was_acknowledged_before_is_read_after()
    {
        var (removed, reader) = (_cluster.Replicas[0], _cluster.Replicas[1]);
        var fourth = _cluster.Start("n4");
        _cluster.Run(10_000);
        Change(reader, null, "n4");
        _cluster.Run(5_000);
        var client = new QuorumClient(_cluster);
        _cluster.Loses = (_, to, message) => message is Mutations && to != fourth.Incarnation;
        client.Set(removed, "k", "1").ShouldBe("OK");

        Change(reader, "n4", "n1");
        _cluster.Run(10_000);
        (removed.Quorum.IsVoting, removed.Quorum.HasLostVote, fourth.Quorum.IsVoting).ShouldBe((false, true, true));
        _cluster.Kill(removed);
        client.Get(reader, "k").ShouldBe("1");
        client.Set(fourth, "k", "2").ShouldBe("OK");
    }

    [Fact]
    public void Voters_that_were_those_of_before_do_not_vote_before_they_have_compared_themselves()
    {
        var (reader, other) = (_cluster.Replicas[0], _cluster.Replicas[2]);
        Change(reader, null, "n3");
        _cluster.Run(5_000);
        _cluster.Loses = static (_, _, message) => VoterChanges.Need(message);
        Change(reader, "n3", null);
        _cluster.Run(5_000);
        _cluster.Replicas.ShouldAllBe(static r => !r.Quorum.IsVoting);
        _cluster.Loses = static (_, _, _) => false;
        _cluster.Run(10_000);
        (reader.Quorum.IsVoting, other.Quorum.IsVoting).ShouldBe((true, true));
    }

    [Fact]
    public void New_voters_do_not_vote_before_they_have_what_the_removed_ones_had()
    {
        using var cluster = new ReplicaCluster(
            5, new ReplicaSettings { Durable = true, TakesVote = false, LeastVoters = 3 });
        cluster.Run(10_000);
        var (first, second, third) = (cluster.Replicas[0], cluster.Replicas[1], cluster.Replicas[2]);
        Replace(null, "n2");
        Replace(null, "n3");
        var client = new QuorumClient(cluster);
        client.Set(first, "k", "1").ShouldBe("OK");

        cluster.Loses = (from, _, message) =>
            VoterChanges.Need(message) && (from == first.Incarnation || from == second.Incarnation);
        Replace("n1", "n4");
        Replace("n2", "n5");
        cluster.Run(30_000);
        cluster.Replicas.ShouldAllBe(static r => !r.Quorum.IsVoting);
        cluster.Loses = static (_, _, _) => false;
        cluster.Run(10_000);
        cluster.Kill(first);
        cluster.Kill(second);
        client.Get(third, "k").ShouldBe("1");

        void Replace(string? removed, string added)
        {
            cluster.Turn(third, r => r.Administration.ChangeVoters(added, removed).ShouldBeNull());
            cluster.Run(5_000);
        }
    }

    [Fact]
    public void What_can_not_be_is_refused_with_the_reason()
    {
        var one = _cluster.Replicas[0];
        one.Administration.ChangeVoters("n9", null).ShouldBe("No replica is registered as 'n9'.");
        one.Administration.ChangeVoters("n2", null).ShouldBe("'n2' is already a voter, or is still loading.");
        Change(one, null, "n2");
        one.Administration.ChangeVoters(null, "n2").ShouldBe("'n2' is not a voter.");
        _cluster.Run(5_000);
        Change(one, null, "n3");
        _cluster.Run(2_000);
        one.Administration.ChangeVoters(null, "n1").ShouldBe("'n1' is the last voter.");
        Isolate(_cluster.Replicas[2]);
        one.Administration.ChangeVoters("n2", null).ShouldBe(
            "Changing the voters requires all of them to be reachable, and 'n3' is not: "
            + "'kv forget n3' if it is gone for good.");
    }

    [Fact]
    public void Where_all_voters_were_forgotten_one_begins()
    {
        using var cluster = Formed(new ReplicaSettings { Durable = true, TakesVote = false });
        VotersOf(cluster.Replicas[0]).ShouldBe(["n1"]);
        cluster.Kill(cluster.Replicas[0]);
        cluster.Turn(cluster.Replicas[0], static r => r.Administration.Forget("n1").ShouldBeNull());
        cluster.Run(10_000);
        VotersOf(cluster.Replicas[0]).Count.ShouldBe(1);
        new QuorumClient(cluster).Set(cluster.Replicas[1], "k", "1").ShouldBe("OK");
    }

    [Fact]
    public void Voters_are_added_one_by_one_where_most_were_forgotten()
    {
        using var cluster = Formed(new ReplicaSettings { Durable = true, TakesVote = false, LeastVoters = 5 });
        cluster.Turn(cluster.Replicas[0], static r => r.Administration.ChangeVoters("n2", null).ShouldBeNull());
        cluster.Run(5_000);
        cluster.Turn(cluster.Replicas[0], static r => r.Administration.ChangeVoters("n3", null).ShouldBeNull());
        cluster.Run(5_000);
        new QuorumClient(cluster).Set(cluster.Replicas[1], "k", "1").ShouldBe("OK");
    }

    private static ReplicaCluster Formed(ReplicaSettings settings)
    {
        var cluster = new ReplicaCluster(3, settings);
        cluster.Run(10_000);
        cluster.Replicas.ShouldAllBe(static r => r.Ready);
        return cluster;
    }

    private static List<string> VotersOf(Replica replica) =>
        [.. replica.Status.Replicas.Where(static r => r.Votes).Select(static r => r.Name)];

    private void Change(Replica replica, string? added, string? removed) =>
        _cluster.Turn(replica, r => r.Administration.ChangeVoters(added, removed).ShouldBeNull());

    private void Isolate(Replica replica)
    {
        _cluster.Loses = (from, to, _) => from == replica.Incarnation || to == replica.Incarnation;
        foreach (var other in _cluster.Replicas.Where(r => r != replica).ToList())
            _cluster.Turn(other, r => r.MemberUnreachable(replica.Member));
    }

    private void Heal(Replica replica)
    {
        _cluster.Loses = static (_, _, _) => false;
        foreach (var other in _cluster.Replicas.Where(r => r != replica).ToList())
            _cluster.Turn(other, r => r.MemberUp(replica.Member));
    }
}
