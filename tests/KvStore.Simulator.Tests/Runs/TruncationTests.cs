using KvStore.Core.Replication.Messages;
using KvStore.Simulator.Cluster;
using static KvStore.Simulator.Tests.Runs.FaultyDiskStage;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>A lost leader's writes beyond its boundary, on whole nodes in virtual time.</summary>
public partial class TruncationTests : IDisposable
{
    private static readonly string[] Transfer = ["MULTI", "LPOP jobs", "DECRBY a 10", "INCRBY b 10", "EXEC"];

    private readonly FailoverStage _stage;

    public TruncationTests()
        : this(hasTerms: true)
    {
    }

    private TruncationTests(bool hasTerms)
    {
        _stage = new(hasTerms: hasTerms);
        // The deletion lets the watermark pass these writes, which a session would then refuse.
        Nodes.Ask(Leader, "MSET a 100 b 100 c 100", "RPUSH jobs x y", "HSET h f 1 g 2");
        Nodes.Ask(Leader, "SET lease 1 EX 900", "DEL warm");
        Nodes.Run(seconds: 5);
    }

    private FaultyDiskStage Nodes => _stage.Nodes;

    private Machine Leader => _stage.Leader;

    public void Dispose()
    {
        _stage.Dispose();
        GC.SuppressFinalize(this);
    }

    [Theory]
    [InlineData("SET a 1")]
    [InlineData("SET new 1")]
    [InlineData("DEL a h jobs")]
    [InlineData("SET h text")]
    [InlineData("HSET h f 9 k 9")]
    [InlineData("RENAME jobs h")]
    [InlineData("PEXPIRE h 1")]
    [InlineData("PERSIST lease")]
    [InlineData("FLUSHDB")]
    [InlineData("FLUSHALL", "SET a 1")]
    public void Every_kind_of_write_is_undone_also_after_a_restart(params string[] tail)
    {
        _stage.DieWithTail(tail);

        _stage.Return();
        ShouldHaveFirstData();

        Array.ForEach(_stage.Followers, _stage.Cluster.Kill);
        _stage.Cluster.Kill(Leader);
        _stage.Cluster.Start(Leader);
        Nodes.Run(seconds: 60);
        ShouldHaveFirstData();
    }

    [Fact]
    public void The_node_keeps_its_identity_and_takes_only_the_keys_of_its_tail()
    {
        Nodes.Ask(Leader, $"MSET {string.Join(' ', Enumerable.Range(0, 5_000).Select(static i => $"k{i} v"))}");
        var id = ReplicaOf(Leader).Status.ReplicaId;
        _stage.DieWithTail(Transfer);

        _stage.Return();

        ShouldHaveFirstData(keys: 5_006);
        var replica = ReplicaOf(Leader);
        (replica.Status.ReplicaId, replica.Quorum.IsVoting).ShouldBe((id, true));
        replica.Status.Counters.TransferredEntries.ShouldBeLessThan(10);
    }

    [Fact]
    public void A_transfer_stays_whole_after_a_follower_has_restarted()
    {
        _stage.DieWithTail(Transfer);
        Nodes.Ask(_stage.Followers[0], "MULTI", "DECR a", "INCR c", "EXEC");
        _stage.Cluster.Kill(_stage.Followers[1]);
        _stage.Cluster.Start(_stage.Followers[1]);
        Nodes.Run(seconds: 20);

        _stage.Return();

        ShouldHaveOnlySecondTransfer();
    }

    [Fact]
    public void So_it_does_if_the_leader_is_cut_off_and_refuses_to_reply_alone()
    {
        Nodes.Ask(Leader, "CONFIG SET min-replicas-to-write 1");
        _stage.Mute();
        Nodes.Ask(Leader, Transfer).ShouldContain("TIMEOUT");
        Nodes.Run(seconds: 3);
        Nodes.Ask(_stage.Followers[0], "MULTI", "DECR a", "INCR c", "EXEC");

        _stage.Cluster.Network.MendAll();
        Nodes.Run(seconds: 30);

        ShouldHaveOnlySecondTransfer();
    }

    [Fact]
    public void So_it_does_if_the_leader_starts_without_its_peers_and_answers_nobody()
    {
        _stage.DieWithTail(Transfer);
        Nodes.Ask(_stage.Followers[0], "MULTI", "DECR a", "INCR c", "EXEC");
        foreach (var follower in _stage.Followers)
            _stage.Cluster.Network.Cut(follower.Name, Leader.Name);
        _stage.Mute();
        _stage.Return();

        _stage.Cluster.Network.MendAll();
        Nodes.Run(seconds: 60);

        ShouldHaveOnlySecondTransfer();
    }

    [Theory]
    [InlineData("FLUSHALL")]
    [InlineData("FT.DROPINDEX old")]
    [InlineData("FT.CREATE new PREFIX 1 doc: SCHEMA f TAG")]
    public void A_change_of_indexes_is_undone(string tail)
    {
        Nodes.Ask(Leader, "FT.CREATE old PREFIX 1 doc: SCHEMA f TAG").ShouldBe("OK");
        _stage.DieWithTail(tail);

        _stage.Return();

        _stage.AllShouldAnswer("FT._LIST", "[old]");
    }

    [Fact]
    public void A_change_of_indexes_is_undone_although_a_snapshot_has_it()
    {
        Nodes.Ask(Leader, "FT.CREATE old PREFIX 1 doc: SCHEMA f TAG").ShouldBe("OK");
        _stage.Mute();
        Nodes.Send(Leader, "FT.DROPINDEX old");
        Nodes.Run(seconds: 0.01);
        _stage.DieWithTail("SAVE");

        _stage.Return();

        _stage.AllShouldAnswer("FT._LIST", "[old]");
    }

    [Fact]
    public void A_change_of_indexes_that_arrives_after_the_boundary_is_ignored()
    {
        foreach (var follower in _stage.Followers)
            _stage.Cluster.Network.Clog(Leader.Name, follower.Name, Nodes.Now + TimeSpan.FromSeconds(2.5));
        Nodes.Send(Leader, "FT.CREATE late PREFIX 1 doc: SCHEMA f TAG");
        Nodes.Run(seconds: 0.01);

        _stage.KillLeader();

        _stage.AllShouldAnswer("FT._LIST", "[]");
    }

    [Fact]
    public void A_change_of_indexes_that_reaches_one_survivor_reaches_the_other_at_once()
    {
        _stage.Mute(except: _stage.Followers[0]);

        Nodes.Send(Leader, "FT.CREATE new PREFIX 1 doc: SCHEMA f TAG");
        Nodes.Run(seconds: 0.01);

        ReplicaOf(_stage.Followers[1]).Definitions.Current.HasIndexes.ShouldBeTrue();
    }

    [Fact]
    public void A_write_that_an_unheard_follower_has_confirmed_is_kept()
    {
        var holder = _stage.Followers[0];
        _stage.Mute(except: holder);
        Nodes.Ask(Leader, "LPOP jobs").ShouldBe("x");
        _stage.Cluster.Kill(holder);
        _stage.KillLeader();

        _stage.Return();

        _stage.AllShouldAnswer("LRANGE jobs 0 -1", "[y]");
    }

    [Fact]
    public void A_follower_that_lacks_an_acknowledged_write_repairs_no_key()
    {
        // The youngest process does not take over, and the lowest address is the first donor.
        var (lagging, holder) = (_stage.Followers[0], _stage.Followers[1]);
        _stage.Cluster.Kill(lagging);
        _stage.Cluster.Start(lagging);
        Nodes.Run(seconds: 60);
        _stage.Mute(except: holder);
        // Over its thin link, that follower needs many seconds to reach the last write.
        var bandwidths = _stage.Cluster.Network.BytesPerSecondAt;
        bandwidths[lagging.Name] = bandwidths[holder.Name] = 200_000;
        var filler = new string('x', 10_000);
        Nodes.Ask(Leader, [.. Enumerable.Range(0, 300).Select(i => $"SET f{i} {filler}")]).ShouldBe("OK");
        Nodes.Ask(Leader, "SET a acknowledged").ShouldBe("OK");
        _stage.Mute();
        Nodes.Send(Leader, "SET a dropped");
        Nodes.Run(seconds: 0.01);
        _stage.Cluster.Kill(Leader);
        RunUntil(() => ReplicaOf(lagging).Status.Boundaries.Any(static b => b.Phase == BoundaryPhase.Recorded));
        _stage.Cluster.Network.MendAll();
        bandwidths[Leader.Name] = 200_000;

        _stage.Cluster.Start(Leader);
        RunUntil(() => Leader.Process is { Replica.Ready: true });

        Nodes.Ask(Leader, "CONSISTENCY READ one", "GET a").ShouldBe("acknowledged");
    }

    [Fact]
    public void A_node_that_starts_before_its_peers_still_drops_its_writes()
    {
        _stage.DieWithTail(Transfer);
        _stage.Cluster.Start(Leader);
        RunUntil(() => Leader.Process is { Replica.Status.Counters.Truncated: > 0 });
        Array.ForEach([Leader, .. _stage.Followers], _stage.Cluster.Kill);

        _stage.Return();
        ReplicaOf(Leader).Ready.ShouldBeFalse();
        Array.ForEach(_stage.Followers, machine => _stage.Cluster.Start(machine));
        Nodes.Run(seconds: 60);

        ShouldHaveFirstData();
    }

    private void RunUntil(Func<bool> isReached)
    {
        for (var step = 0; step < 300_000 && !isReached(); step++)
            Nodes.Run(seconds: 0.0001);
        isReached().ShouldBeTrue();
    }

    private void ShouldHaveFirstData(int keys = 6)
    {
        _stage.AllShouldAnswer("DBSIZE", $"{keys}");
        _stage.AllShouldAnswer("MGET a b c", "[100, 100, 100]");
        _stage.AllShouldAnswer("LRANGE jobs 0 -1", "[x, y]");
        _stage.AllShouldAnswer("HMGET h f g k", "[1, 2, (nil)]");
        _stage.AllShouldAnswer("TTL h", "-1");
        Nodes.Ask(Leader, "CONSISTENCY READ one", "TTL lease").ShouldNotStartWith("-");
    }

    private void ShouldHaveOnlySecondTransfer()
    {
        _stage.AllShouldAnswer("MGET a b c", "[99, 100, 101]");
        _stage.AllShouldAnswer("LRANGE jobs 0 -1", "[x, y]");
    }
}
