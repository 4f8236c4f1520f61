using KvStore.Core.Replication;
using KvStore.Core.Replication.Consensus;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Tests.Replication.Consensus;
using static KvStore.Core.Tests.Replication.Expiry.RenewalStage;

namespace KvStore.Core.Tests.Replication.Expiry;

/// <summary>The key "k" has six seconds to live, and its renewal is committed after seven.</summary>
[Trait("Category", "Gate")]
public sealed class UndecidedRenewalTests
{
    private const long TimeToLiveMs = 6_000;
    private const long DelayMs = 7_000;

    // A large hash then takes several requests.
    private static readonly ReplicaSettings Settings = new() { MessageBytes = 32 * 1024 };

    public enum Shape
    {
        Text,
        Hash,
        LargeHash,
        Fields,
        HashWithFieldDeadlines,
    }

    public static TheoryData<Shape> Shapes => [.. Enum.GetValues<Shape>()];

    [Theory]
    [MemberData(nameof(Shapes))]
    public void The_values_expire_for_clients_and_return_with_the_commit(Shape shape)
    {
        using var stage = Create(shape);
        stage.Cluster.Loses = static (_, _, message) => message is Accepted;
        var round = Renew(stage, shape);
        stage.Cluster.Replicas.ShouldAllBe(r => Read(r, shape) == "gone");

        stage.Cluster.Loses = static (_, _, message) => message is DigestRequest;
        stage.Cluster.Run(500);
        round.State.ShouldBe(RoundState.Committed);
        stage.Cluster.Replicas.ShouldAllBe(r => Read(r, shape) == "whole");
        stage.Cluster.CheckIdentical();
    }

    [Theory]
    [MemberData(nameof(Shapes))]
    public void A_voter_that_had_dropped_the_values_has_them_on_disk_before_it_acknowledges(Shape shape)
    {
        using var stage = Create(shape);
        stage.Cluster.Loses = static (_, _, message) => message is Accept;
        var round = Renew(stage, shape);
        stage.Restart(3, fromSnapshot: true);
        stage.Cluster.Loses = (_, to, message) =>
            message is Mutations || (message is Accept && to == stage.N2.Incarnation);
        RunUntilCommitted(stage, round);
        stage.Cluster.Kill(stage.N1);
        // A minority that has lost power would wait for n1.
        stage.Restart(2);
        stage.Restart(3);

        stage.Heal(15_000);
        stage.Client.Execute(stage.N2, r => Read(r, shape)).ShouldBe("whole");
    }

    [Theory]
    [MemberData(nameof(Shapes))]
    public void The_values_survive_snapshots_and_restarts_of_all_replicas(Shape shape)
    {
        using var stage = Create(shape);
        stage.Cluster.Loses = static (_, _, message) => message is Accepted;
        Renew(stage, shape);
        for (var node = 1; node <= 3; node++)
            stage.Restart(node, fromSnapshot: true);
        stage.Cluster.Run(3_000);

        stage.Heal();
        stage.Client.Execute(stage.N1, r => Read(r, shape)).ShouldBe("whole");
    }

    [Fact]
    public void A_new_leader_fetches_the_values_of_the_tail_that_it_recovers()
    {
        using var stage = Create(Shape.Hash);
        stage.Cluster.Loses = (_, to, message) =>
            message is Accepted || (message is Accept && to == stage.N2.Incarnation);
        Renew(stage, Shape.Hash);
        stage.Cluster.Kill(stage.N1);
        stage.Cluster.Loses = static (_, _, message) => message is DigestRequest;

        stage.Client.Execute(stage.N2, static r => Read(r, Shape.Hash)).ShouldBe("whole");
    }

    [Theory]
    [InlineData(Shape.Hash)]
    [InlineData(Shape.LargeHash)]
    public void A_new_leader_that_got_the_commit_without_its_values_runs_no_round_until_it_has_them(Shape shape)
    {
        using var stage = Create(shape);
        stage.N2.Data.SweepsExpired = false;
        stage.Cluster.Loses = (_, to, message) =>
            to == stage.N2.Incarnation && message is Accept or Mutations or DigestReply;
        Renew(stage, shape).State.ShouldBe(RoundState.Committed);
        Read(stage.N2, shape).ShouldBe("gone");
        // Otherwise n2 would hand over to it.
        stage.N3.Leadership.Declines = true;
        stage.Cluster.Kill(stage.N1);
        stage.Cluster.Loses = static (_, _, message) => message is DigestReply;
        stage.Cluster.Run(10_000);
        stage.Cluster.Turn(stage.N2, static r => r.Leadership.MoveTo("n2").ShouldBeNull());
        stage.Cluster.Run(5_000);
        stage.Client.Execute(stage.N2, r => Read(r, shape)).ShouldStartWith("NOQUORUM");

        stage.Heal(15_000);
        stage.Client.Execute(stage.N2, r => Read(r, shape)).ShouldBe("whole");
    }

    [Fact]
    public void A_replica_takes_over_a_tail_for_a_new_epoch_only_with_its_values()
    {
        using var stage = Create(Shape.Hash);
        stage.Cluster.Loses = static (_, _, message) => message is Accept;
        Renew(stage, Shape.Hash);
        stage.ChangeVoters(stage.N1, added: null, removed: "n3");
        stage.ChangeVoters(stage.N1, added: "n3", removed: null);
        stage.N2.Quorum.Sequencer.HasTail.ShouldBeTrue();
        stage.Cluster.Kill(stage.N1);

        stage.Heal();
        stage.Client.Execute(stage.N2, static r => Read(r, Shape.Hash)).ShouldBe("whole");
    }

    [Fact]
    public void Voters_that_cannot_fetch_the_values_go_on_without_the_renewal_when_its_leader_dies()
    {
        using var stage = Create(Shape.Hash);
        stage.Cluster.Loses = static (_, _, message) => message is Accept;
        var round = Renew(stage, Shape.Hash);
        stage.Cluster.Loses = static (_, _, message) => message is ValuesReply;
        stage.Cluster.Run(1_000);
        round.State.ShouldBe(RoundState.Open);
        stage.Cluster.Kill(stage.N1);

        stage.Client.Execute(stage.N2, static r => Read(r, Shape.Hash)).ShouldBe("gone");
    }

    [Fact]
    public void A_value_that_no_replica_has_blocks_neither_a_new_term_nor_a_renewal()
    {
        using var stage = Create(Shape.Fields);
        stage.Isolate(stage.N3);
        stage.Cluster.Turn(stage.N3, static r => r.Writes.SetFieldDeadline(Field("0"), 0));
        stage.Cluster.Run(DelayMs);
        stage.Cluster.Loses = static (_, _, message) => message is DigestReply;
        stage.Cluster.Run(3_000);
        stage.Cluster.Kill(stage.N3);
        stage.Heal();
        stage.Cluster.Turn(stage.N1, static r => r.Leadership.MoveTo("n2").ShouldBeNull());
        stage.Cluster.Run(1_000);
        stage.N2.Leadership.IsLeading.ShouldBeTrue();
        stage.N2.Data.Live.HasExpired("k"u8).ShouldBeTrue();

        stage.Client.Execute(stage.N2, static r =>
        {
            r.Writes.Set(Field("new"), "v"u8);
            return $"{r.Writes.SetExpiry("k"u8, r.NowMs + 60_000)}";
        }).ShouldBe("True");
    }

    [Theory]
    [InlineData(Shape.Text, 1)]
    [InlineData(Shape.LargeHash, 1)]
    [InlineData(Shape.Fields, 3)]
    public void A_renewal_just_before_the_deadline_is_one_mutation_for_each_name(Shape shape, int names)
    {
        using var stage = Create(shape);
        stage.Cluster.Run(TimeToLiveMs - 1_000);

        Renew(stage, shape).Entry!.Count.ShouldBe(names + 1, "the last one is the receipt");
    }

    private static List<byte[]> NamesOf(Shape shape) => shape == Shape.Text
        ? ["k"u8.ToArray()]
        : [.. Enumerable.Range(0, shape == Shape.LargeHash ? 1_500 : 3).Select(static i => Field($"{i}"))];

    private static ConsensusStage Create(Shape shape, ReplicaSettings? settings = null)
    {
        var stage = ConsensusStage.WithTerm(settings: settings ?? Settings);
        stage.Client.Propose(stage.N1, r =>
        {
            NamesOf(shape).ForEach(name => r.Writes.Set(name, "v"u8));
            if (shape == Shape.HashWithFieldDeadlines)
                SetDeadline(r, Shape.Fields, r.NowMs + 600_000);
            SetDeadline(r, shape, r.NowMs + TimeToLiveMs);
        });
        stage.Cluster.Run(100);
        return stage;
    }

    private static Round Renew(ConsensusStage stage, Shape shape)
    {
        var round = stage.Client.Propose(stage.N1, r => SetDeadline(r, shape, 0));
        stage.Cluster.Run(DelayMs);
        return round;
    }

    private static void RunUntilCommitted(ConsensusStage stage, Round round)
    {
        for (var ticks = 0; ticks < 100 && round.State == RoundState.Open; ticks++)
            stage.Cluster.Run(100);
        round.State.ShouldBe(RoundState.Committed);
    }

    private static void SetDeadline(Replica replica, Shape shape, long deadlineMs)
    {
        if (shape == Shape.Fields)
            NamesOf(shape).ForEach(name => replica.Writes.SetFieldDeadline(name, deadlineMs));
        else
            replica.Writes.SetExpiry("k"u8, deadlineMs).ShouldBeTrue();
    }

    private static string Read(Replica replica, Shape shape) =>
        !replica.Data.Live.TryGet("k"u8, out _, out var type) && type == Core.Storage.KeyType.None ? "gone"
        : NamesOf(shape).TrueForAll(name => replica.Data.Live.TryGet(name, out var entry) && entry.Value is [(byte)'v'])
            ? "whole"
            : "damaged";
}
