using KvStore.Commands.Tests.Blocking;
using KvStore.Core.Replication.Writes;
using KvStore.Serving.Pipeline;

namespace KvStore.Commands.Tests.Removals;

/// <summary>Large removals among other clients. Node 0 is the leader, and time stands still.</summary>
public sealed class SlicedRemovalTests : IDisposable
{
    private const int Slice = ClientWrites.SinglesPerSlice;
    private const int Length = 3 * Slice;

    private static readonly string KeepLastTen = $"LTRIM k {Length - 10} -1";

    private readonly BlockingCluster _cluster = new(new() { TrimSliceMembers = Slice });

    public SlicedRemovalTests() =>
        _cluster.Ask(0, "RPUSH k " + string.Join(' ', Enumerable.Range(0, Length))).ShouldBe($"{Length}");

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_trim_is_answered_after_its_last_slice_and_level_one_sees_smaller_trims(int gateway)
    {
        var client = _cluster.Send(gateway, "INCR n", "LTRIM k 2500 2509", "RPUSH k x", "INCR n");
        RunSlice();
        _cluster.Ask(2, "CONSISTENCY one", "LLEN k", "LINDEX k 0", "LINDEX k -1").ShouldBe("OK 4000 2000 5999");
        RunSlice();
        _cluster.Ask(2, "CONSISTENCY one", "LLEN k", "LINDEX k 0", "LINDEX k -1").ShouldBe("OK 2000 2500 4499");
        client.Replies.ShouldNotContain("OK");
        RunSlice();
        client.Replies.ShouldBe("1 OK 11 2");
        _cluster.Ask(2, "LINDEX k 0", "LINDEX k -2").ShouldBe("2500 2509");
    }

    [Theory]
    [InlineData(0, "LLEN k", "10")]
    [InlineData(0, "EXISTS other k|LLEN k", "1 10")]
    [InlineData(0, "MULTI|PING|LLEN k|EXEC", "OK QUEUED QUEUED PONG 10")]
    [InlineData(0, "BLMOVE k other LEFT LEFT 0", "5990")]
    [InlineData(1, "LLEN k", "10")]
    [InlineData(1, "MULTI|LLEN k|EXEC", "OK QUEUED 10")]
    [InlineData(1, "LPOP k", "5990")]
    [InlineData(1, "INCR n|LPOP k|INCR n", "1 5990 2")]
    [InlineData(1, "MULTI|INCR n|LPOP k|EXEC", "OK QUEUED QUEUED 1 5990")]
    [InlineData(1, "BLMOVE k other LEFT LEFT 0", "5990")]
    public void A_command_that_names_the_key_sees_the_whole_trim(int gateway, string lines, string replies)
    {
        _cluster.Send(0, KeepLastTen);
        RunSlice();
        var client = _cluster.Send(gateway, lines.Split('|'));
        client.Status.ShouldBe(BatchStatus.Suspended);
        _cluster.Ask(gateway, "RPUSH unrelated x").ShouldBe("1");
        Finish();
        client.Replies.ShouldBe(replies);
    }

    [Fact]
    public void A_script_waits_only_if_the_key_is_among_its_keys()
    {
        _cluster.Send(0, KeepLastTen);
        _cluster.Send(0, "EVAL script 1 other k").Status.ShouldBe(BatchStatus.Done);
        var client = _cluster.Send(0, "EVAL_RO script 2 other k");
        client.Status.ShouldBe(BatchStatus.Suspended);
        Finish();
        client.Status.ShouldBe(BatchStatus.Done);
    }

    [Fact]
    public void A_follower_reads_by_itself_again_after_a_trim()
    {
        _cluster.Send(0, KeepLastTen);
        _cluster[1].Replica.Leadership.HasPartOfWrite.ShouldBeTrue();

        Finish();

        _cluster[1].Replica.Leadership.HasPartOfWrite.ShouldBeFalse();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_trim_in_a_transaction_is_one_step(int gateway) =>
        _cluster.Ask(gateway, "MULTI", KeepLastTen, "LLEN k", "EXEC").ShouldBe("OK QUEUED QUEUED OK 10");

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_trim_is_completed_after_its_client_has_gone(int gateway)
    {
        var client = _cluster.Send(gateway, KeepLastTen);
        RunSlice();
        (client.Session.IsGone, client.Session.Closing) = (true, true);
        _cluster.Nodes.Cluster.Turn(client.Store.Replica, _ => client.Run());
        client.Status.ShouldBe(BatchStatus.Close);
        client.Store.Parts.Connections.End(client.Session);
        Finish();
        _cluster.Ask(2, "LLEN k").ShouldBe("10");
    }

    [Fact]
    public void A_trim_with_DELREF_keeps_its_length_when_the_next_leader_trims_too() =>
        DuringStreamTrim("MAXLEN 10", "XTRIM s MAXLEN 20").ShouldBe("10");

    [Fact]
    public void A_trim_with_DELREF_keeps_an_entry_that_the_next_leader_adds() =>
        DuringStreamTrim("MINID 9999", "XDEL s 999", "XADD s 5000 f v").ShouldBe("1");

    [Fact]
    public void A_push_at_the_next_leader_survives_the_rest_of_a_trim()
    {
        var client = _cluster.Send(0, KeepLastTen);
        RunSlice();
        var waiting = _cluster.Send(2, "RPUSH k last");
        _cluster[0].Replica.Leadership.Declines = true;
        _cluster.Pass(1_000);
        _cluster.Ask(1, "LPUSH k first", "LSET k 1 second").ShouldBe("4001 OK");
        Finish();
        (client.Replies, waiting.Replies).ShouldBe(("OK", "13"));
        _cluster.Ask(2, "LLEN k", "LRANGE k 0 2", "LINDEX k -1").ShouldBe("13 first second 5990 last");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_trim_ends_with_an_error_when_the_log_fails(int gateway)
    {
        var client = _cluster.Send(gateway, KeepLastTen);
        RunSlice();
        _cluster[0].ServerInfo.WriteRefusal = "MISCONF the disk is full";
        RunSlice();
        client.Replies.ShouldContain("may have been applied in part: MISCONF");
        _cluster.Ask(0, "LLEN k").ShouldBe($"{Length - Slice}");

        _cluster[0].ServerInfo.WriteRefusal = null;
        _cluster.Pass(200);
        _cluster[2].Replica.Leadership.HasPartOfWrite.ShouldBeFalse();
    }

    [Fact]
    public void A_trim_ends_when_its_key_is_flushed()
    {
        var client = _cluster.Send(0, KeepLastTen);
        _cluster.Ask(0, "FLUSHALL").ShouldBe("OK");
        RunSlice();
        client.Replies.ShouldBe("OK");
    }

    public void Dispose() => _cluster.Dispose();

    private void RunSlice()
    {
        _cluster[0].Removals.HasWork.ShouldBeTrue();
        _cluster.Nodes.Cluster.Turn(_cluster[0].Replica, _ => _cluster[0].Removals.RunSlice());
        _cluster.Settle();
    }

    private void Finish()
    {
        while (_cluster[0].Removals.HasWork)
            RunSlice();
    }

    // Returns the length of the stream in the end.
    private string DuringStreamTrim(string threshold, params string[] atNextLeader)
    {
        _cluster.Ask(0, [.. Enumerable.Range(1, Slice / 2).Select(static i => $"XADD s {i} f v")]);
        _cluster.Ask(0, "XGROUP CREATE s g 0");
        var client = _cluster.Send(0, $"XTRIM s {threshold} DELREF");
        _cluster[0].Replica.Leadership.Declines = true;
        _cluster.Pass(1_000);
        _cluster.Ask(1, atNextLeader);
        client.Status.ShouldBe(BatchStatus.Suspended);
        Finish();
        return _cluster.Ask(2, "XLEN s");
    }
}
