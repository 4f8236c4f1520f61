using KvStore.Core.Replication.Context;
using KvStore.Core.TestKit;

namespace KvStore.Commands.Tests.Keys;

/// <summary>Two nodes write one key at level one, and see each other's writes only in <c>Heal</c>.</summary>
public sealed class TypeConflictTests : IDisposable
{
    private readonly ReplicaCluster _cluster = new(0, new ReplicaSettings()) { NowMs = TestStore.StartMs };
    private readonly TestStore[] _nodes;

    public TypeConflictTests() => _nodes = [Start(), Start()];

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData("SADD k m", "HSET k f v", "set")]
    [InlineData("SADD k m", "ZADD k 1 m", "zset")]
    [InlineData("RPUSH k e", "ZADD k 1 m", "list")]
    [InlineData("RPUSH k e", "XADD k * f v", "stream")]
    [InlineData("SET k v", "RPUSH k e", "list")]
    public void Both_nodes_show_the_same_type_and_the_journal_has_the_key(string earlier, string later, string type)
    {
        Send(0, earlier);
        Send(1, later);

        Heal("TYPE k").ShouldBe(type);
        _nodes.SelectMany(static node => node.Replica.Status.Conflicts.Last(10)).ShouldNotBeEmpty();
    }

    [Fact]
    public void Emptying_the_winner_removes_nothing_that_the_other_node_has_added_meanwhile()
    {
        Send(0, "SET k stray");
        Send(1, "RPUSH k first");
        Heal("TYPE k");

        Send(0, "RPUSH k second");
        Send(1, "LPOP k").ShouldBe("first");

        Heal("LINDEX k 0").ShouldBe("second");
    }

    [Theory]
    [InlineData("SADD k a", "SREM k a b")]
    [InlineData("ZADD k 1 a", "ZREM k a b")]
    public void The_loser_reappears_after_the_command_that_removes_the_last_member(string add, string remove)
    {
        Send(0, "HSET k f v");
        Send(1, add);
        Heal("HGET k f").ShouldContain("WRONGTYPE");

        Send(0, remove).ShouldBe("1");

        Heal("HGET k f").ShouldBe("v");
    }

    [Fact]
    public void Both_nodes_can_add_to_a_large_set_that_has_just_expired()
    {
        Send(0, $"SADD k {string.Join(' ', Enumerable.Range(0, 3_000))}\nPEXPIRE k 5000");
        Heal("SCARD k").ShouldBe("3000");
        _cluster.NowMs += 5_000;

        Send(0, "SADD k 1");
        Send(1, "SADD k 2");
        // Digests differ while one node has collected more of the expired members than the other.
        _cluster.Run(3_000);

        Heal("SMEMBERS k").ShouldBe("1\n2");
    }

    [Fact]
    public void Writes_to_different_chunks_both_survive_although_the_later_string_is_shorter()
    {
        Send(0, "SETRANGE k 5000 a");
        Heal("STRLEN k");

        Send(0, "SETRANGE k 90000 b");
        Send(1, "SETRANGE k 20000 c");

        Heal("STRLEN k\nGETRANGE k 5000 5000\nGETRANGE k 20000 20000\nGETRANGE k -1 -1").ShouldBe("90001\na\nc\nb");
    }

    [Fact]
    public void A_chunk_lies_on_top_of_an_earlier_SET_that_it_had_not_seen_and_a_renewal_keeps_both()
    {
        Send(0, "SETRANGE k 5000 a");
        Heal("STRLEN k");

        Send(0, "SET k new");
        Send(1, "SETRANGE k 9000 b");

        const string read = "STRLEN k\nGETRANGE k 0 2\nGETBIT k 40001\nGETRANGE k -1 -1";
        Heal(read).ShouldBe("9001\nnew\n0\nb");
        Send(0, "CONFLICTS").ShouldContain("k at byte 8192");
        Send(1, "PEXPIRE k 60000");
        Heal(read).ShouldBe("9001\nnew\n0\nb");
        Send(0, "SETRANGE k 1 o\nCOPY k copy");
        Heal("GETRANGE copy 0 2").ShouldBe("now");
        _cluster.NowMs += 60_000;
        Send(0, "EXISTS k").ShouldBe("0");
    }

    [Theory]
    [InlineData("SET k new", "new")]
    [InlineData("DEL k", "(nil)")]
    public void A_later_SET_or_DEL_removes_all_chunks(string later, string value)
    {
        Send(0, "SETRANGE k 5000 a");
        Heal("STRLEN k");

        Send(0, "SETRANGE k 9000 b");
        Send(1, later);

        Heal("GET k").ShouldBe(value);
    }

    [Theory]
    [InlineData("RENAME from k")]
    [InlineData("BITOP OR k from")]
    public void A_string_that_is_written_whole_in_chunks_replaces_an_earlier_SET_that_it_had_not_seen(string write)
    {
        Send(1, "SETBIT from 80000000 1");
        Send(0, "SET k earlier");
        Send(1, write);

        Heal("BITCOUNT k").ShouldBe("1");
    }

    [Fact]
    public void A_dense_sketch_that_outlives_a_DEL_is_valid()
    {
        Send(0, "PFADD k a\nPFDEBUG TODENSE k\nPFADD k b");
        Heal("PFCOUNT k").ShouldBe("2");

        Send(0, "DEL k");
        Send(1, "PFADD k c");

        Heal("PFCOUNT k").ShouldBe("1");
    }

    private TestStore Start()
    {
        var store = new TestStore(replica: _cluster.Start());
        _cluster.Run(2_000);
        store.Resp("CONSISTENCY", "one");
        return store;
    }

    private string Send(int node, string lines)
    {
        var reply = "";
        _cluster.NowMs++;
        _cluster.Turn(_nodes[node].Replica, _ => reply = _nodes[node].Send(lines + "\n").TrimEnd('\n'));
        return reply;
    }

    private string Heal(string question)
    {
        _cluster.Run(1_000);
        _cluster.CheckIdentical();
        var answer = Send(0, question);
        Send(1, question).ShouldBe(answer);
        return answer;
    }
}
