using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.TestKit;
using KvStore.Core.Tests.Replication.Expiry;

namespace KvStore.Core.Tests.Replication.Consensus;

/// <summary>The writes of a round while its commands run, and what its entry says about expiry.</summary>
public sealed class DraftTests : IDisposable
{
    private readonly ConsensusStage _stage = ConsensusStage.WithTerm();

    public void Dispose() => _stage.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Later_commands_see_a_draft_and_nothing_else_does_until_it_is_committed(bool flushes)
    {
        _stage.Client.Execute(_stage.N1, static r => Write(r, "k", "gone")).ShouldBe("OK");
        _stage.Cluster.DeliverAll();
        var before = (_stage.N1.Data.Digest(), _stage.N1.Data.Count);
        _stage.Client.Propose(_stage.N1, r =>
        {
            if (flushes)
                r.Writes.FlushAll();
            r.Writes.Delete("gone"u8);
            r.Writes.Set(Field("f"), "v"u8);
            ReplicaCluster.Set(r, "copy", $"{r.Data.CountMembers("k"u8).Live}");
        });
        (_stage.N1.Data.Digest(), _stage.N1.Data.Count).ShouldBe(before);
        _stage.Cluster.UnderWay.ShouldAllBe(static m => m.Message is Accept);

        _stage.Cluster.Run(1_000);
        _stage.Cluster.CheckIdentical();
        (ReplicaCluster.Get(_stage.N3, "copy"), ReplicaCluster.Get(_stage.N3, "gone")).ShouldBe(("1", null));
    }

    [Fact]
    public void A_transaction_that_is_rolled_back_leaves_the_other_writes_of_its_round()
    {
        _stage.Client.Propose(_stage.N1, static r =>
        {
            ReplicaCluster.Set(r, "k", "before");
            r.Scope.BeginTransaction();
            Write(r, "k", "undone");
            r.Scope.RollBack();
            ReplicaCluster.Set(r, "k", ReplicaCluster.Get(r, "k") + " and after");
        });
        _stage.Cluster.DeliverAll();

        _stage.Values().ShouldAllBe(static value => value == "before and after");
        _stage.Cluster.Replicas.ShouldAllBe(static r => r.Data.Count == 1);
    }

    [Fact]
    public void A_draft_that_is_discarded_is_in_no_later_entry()
    {
        _stage.Cluster.Turn(_stage.N1, static r =>
        {
            r.Quorum.Sequencer.BeginDraft(mayWrite: true);
            Write(r, "k", "discarded");
            r.Quorum.Sequencer.Discard();
        });

        _stage.Client.Append(_stage.N1, "k", "kept").ShouldBe("kept");
        _stage.Cluster.Run(1_000);
        _stage.Cluster.Replicas.ShouldAllBe(static r => r.Data.Count == 1);
    }

    [Fact]
    public void The_leader_knows_which_keys_its_undecided_entry_writes()
    {
        var sequencer = _stage.N1.Quorum.Sequencer;
        _stage.Client.Propose(_stage.N1, static r => r.Writes.Set(Field("f"), "v"u8));
        (sequencer.IsWriting("k"u8), sequencer.IsWriting("other"u8)).ShouldBe((true, false));
        _stage.Cluster.DeliverAll();
        sequencer.IsWriting("k"u8).ShouldBeFalse();

        _stage.Client.Propose(_stage.N1, static r => r.Writes.FlushAll());
        sequencer.IsWriting("other"u8).ShouldBeTrue();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_key_that_a_round_has_found_expired_stays_gone_under_a_leader_whose_clock_is_behind(bool isHash)
    {
        _stage.Client.Execute(_stage.N1, r => WriteExpiring(r, isHash, 20_000)).ShouldBe("OK");
        _stage.Cluster.AheadMs[_stage.N1] = 30_000;
        _stage.Cluster.Run(2_000);
        _stage.Client.Execute(_stage.N1, TypeOf).ShouldBe("None");
        _stage.Cluster.Kill(_stage.N1);

        _stage.Client.Execute(_stage.N2, TypeOf).ShouldBe("None");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_renewal_that_is_committed_after_the_old_deadline_keeps_the_value(bool isHash)
    {
        _stage.Client.Execute(_stage.N1, r => WriteExpiring(r, isHash, 1_000)).ShouldBe("OK");
        _stage.Cluster.Loses = static (_, _, message) => message is Accept;
        _stage.Client.Propose(_stage.N1, static r => r.Writes.SetExpiry("k"u8, r.NowMs + 60_000).ShouldBeTrue());
        _stage.Cluster.Run(2_000);
        _stage.Cluster.Replicas.Select(TypeOf).ShouldAllBe(static type => type == "None");

        _stage.Heal(1_000);
        _stage.Client.Execute(_stage.N1, TypeOf).ShouldBe(isHash ? "Hash" : "String");
    }

    [Fact]
    public void A_field_that_a_round_has_not_counted_stays_gone_under_a_leader_whose_clock_is_behind()
    {
        static string Count(Replica r) => $"{r.Data.Members("k"u8, out _).Count}";
        _stage.Client.Execute(_stage.N1, static r =>
        {
            r.Writes.Set(RenewalStage.Field("stays"), "v"u8);
            r.Writes.Set(RenewalStage.Field("f"), "v"u8);
            r.Writes.SetFieldDeadline(RenewalStage.Field("f"), r.NowMs + 20_000);
            return "OK";
        });
        _stage.Cluster.AheadMs[_stage.N1] = 30_000;
        _stage.Cluster.Run(2_000);
        _stage.Client.Execute(_stage.N1, Count).ShouldBe("1");
        _stage.Cluster.Kill(_stage.N1);

        _stage.Client.Execute(_stage.N2, Count).ShouldBe("1");
    }

    [Fact]
    public void A_renewal_that_is_committed_after_the_old_deadline_keeps_the_base_of_a_chunked_string()
    {
        using var stage = ConsensusStage.WithTerm();
        static string Read(Replica r) =>
            Encoding.ASCII.GetString(r.Data.Live.ChunkedString("k"u8).Value).Replace('\0', '.');
        stage.Client.Execute(stage.N1, static r =>
        {
            r.Writes.Set("k"u8, Encoding.ASCII.GetBytes(new string('b', 3_000)), r.NowMs + 1_000);
            r.Writes.Set(new StorageKey(0, "k"u8, KeyType.Chunks, [0, 0, 0, 1]).ToArray(), "c"u8, r.NowMs + 1_000);
            return "OK";
        });
        var before = stage.Client.Execute(stage.N1, Read);
        stage.Cluster.Loses = static (_, _, message) => message is Accept;
        stage.Client.Propose(stage.N1, static r => r.Writes.SetExpiry("k"u8, r.NowMs + 60_000).ShouldBeTrue());
        stage.Cluster.Run(2_000);
        stage.Cluster.Replicas.Select(TypeOf).ShouldAllBe(static type => type == "None");

        stage.Heal(1_000);

        stage.Cluster.Replicas.Select(Read).Distinct(StringComparer.Ordinal).ShouldHaveSingleItem().ShouldBe(before);
    }

    private static byte[] Field(string name) =>
        new StorageKey(0, "k"u8, KeyType.Hash, Encoding.UTF8.GetBytes(name)).ToArray();

    private static string Write(Replica replica, params string[] keys)
    {
        foreach (var key in keys)
            ReplicaCluster.Set(replica, key, "v");
        return "OK";
    }

    private static string WriteExpiring(Replica replica, bool isHash, long afterMs)
    {
        replica.Writes.Set(isHash ? Field("f") : "k"u8, "v"u8);
        return replica.Writes.SetExpiry("k"u8, replica.NowMs + afterMs) ? "OK" : "no such key";
    }

    private static string TypeOf(Replica replica)
    {
        replica.Data.Live.TryGet("k"u8, out _, out var type);
        return type.ToString();
    }
}
