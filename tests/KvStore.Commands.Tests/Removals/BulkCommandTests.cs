using KvStore.Commands.Tests.Routing;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Removals;

/// <summary>Commands that copy or remove many members, on three nodes. The leader is n1.</summary>
[Trait("Category", "Gate")]
public sealed class BulkCommandTests
{
    private const int Length = 600;

    /// <summary>The type of the key "k", a command, its runs, and the most bytes for each member of the key.</summary>
    public static TheoryData<char, string, int, int> Commands => new()
    {
        { 'h', "COPY k d REPLACE", 1, 10 },
        { 's', "RENAME k d", 1, 7 },
        { 's', "SUNIONSTORE d k d", 1, 7 },
        { 's', "SORT k ALPHA STORE d", 1, 10 },
        { 's', "SPOP k 600", 1, 16 },
        { 'z', "RENAME k d", 1, 15 },
        { 'z', "ZUNIONSTORE k 1 k WEIGHTS -1", 1, 15 },
        { 'z', "ZRANGESTORE d k 300 -1", 1, 8 },
        { 'z', "ZREMRANGEBYRANK k 10 310", 1, 3 },
        { 'z', "ZREMRANGEBYSCORE k -inf +inf", 1, 6 },
        { 'l', "COPY k d REPLACE", 1, 6 },
        { 'l', "LPUSH k " + string.Join(' ', Enumerable.Range(0, Length / 2)), 1, 4 },
        { 'l', "RPUSH k " + string.Join(' ', Enumerable.Range(0, Length / 2)), 1, 4 },
        { 'l', "LTRIM k 200 209", 2, 4 },
        { 'l', "LREM k -200 1", 1, 2 },
        { 'l', "LREM k 0 1", 1, 2 },
        { 'x', "RENAME k d", 1, 80 },
        { 'x', "XTRIM k MAXLEN 300", 1, 12 },
        { 'x', "XGROUP DELCONSUMER k g c", 2, 8 },
        { 'x', "XGROUP DESTROY k g", 1, 8 },
    };

    [Theory]
    [MemberData(nameof(Commands))]
    public void A_command_is_a_few_mutations_with_the_result_of_single_ones(
        char type, string command, int runs, int bytesPerMember)
    {
        var (expected, singles) = Run(new() { LeastRunMembers = int.MaxValue }, "leader");
        singles.Count.ShouldBeGreaterThanOrEqualTo(Length / 3);
        CountRuns(singles).ShouldBe(0);
        foreach (var level in (string[])["leader", "linearizable"])
        {
            var (contents, written) = Run(new(), level);
            contents.ShouldBe(expected);
            CountRuns(written).ShouldBe(runs);
            // The deletions of two keys, and a receipt.
            written.Count.ShouldBeLessThanOrEqualTo(runs + 3);
            written.Records.Length.ShouldBeLessThan(Length * bytesPerMember);
        }

        (string Contents, Mutations Written) Run(ReplicaSettings settings, string level)
        {
            var written = new List<Mutations>();
            using var nodes = Filled(settings, type);
            nodes.Net.Published = written.Add;
            nodes.Connect("n2").Lines($"CONSISTENCY {level}", command).ShouldNotContain("ERR");
            nodes.Net.DeliverAll();
            nodes.Net.CheckIdentical();
            return (Describe(nodes, "k") + Describe(nodes, "d"), written.MaxBy(static one => one.Records.Length)!);
        }
    }

    [Theory]
    [InlineData("leader")]
    [InlineData("linearizable")]
    public void A_follower_shows_all_of_a_renamed_set_or_none_although_a_message_is_lost(string level)
    {
        using var nodes = Filled(new() { LongestMessageBytes = 1_000, MessageBytes = 500 }, 's');
        var sizes = new SortedSet<long>();
        var (cut, sent) = (nodes["n3"].Replica, 0);
        nodes.Net.Loses = (_, to, message) =>
        {
            sizes.UnionWith(nodes.Net.Replicas.Select(static replica => (long)replica.Data.CountMembers("d"u8).Live));
            return to == cut.Incarnation && message is Mutations && ++sent == 1;
        };

        nodes.Connect("n2").Lines($"CONSISTENCY {level}", "RENAME k d").ShouldBe("OK OK");
        nodes.Run(4_000);

        sizes.ShouldBe([2, Length]);
        nodes.Net.CheckIdentical();
    }

    [Fact]
    public void A_removed_range_spares_a_member_that_its_writer_had_not_seen()
    {
        using var nodes = Filled(new(), 'z');
        var unheard = nodes["n3"].Replica.Incarnation;
        nodes.Net.Loses = (from, _, _) => from == unheard;
        nodes.Connect("n3").Lines("CONSISTENCY one", "ZADD k 50 unseen", "ZADD k 99 m9").ShouldBe("OK 1 0");
        nodes.Run(100);
        nodes.Connect("n1").Lines("ZREMRANGEBYSCORE k -inf +inf").ShouldBe($"{Length}");
        nodes.Net.Loses = static (_, _, _) => false;
        nodes.Run(3_000);

        nodes.Net.CheckIdentical();
        nodes.Connect("n1").Lines("ZCARD k", "ZSCORE k unseen").ShouldBe("1 50");
        nodes["n1"].Replica.Status.Counters.Conflicts.ShouldBe(1);
        nodes["n3"].Replica.Status.Counters.Conflicts.ShouldBe(1);
    }

    [Fact]
    public void A_run_that_arrives_late_spares_a_newer_member()
    {
        using var nodes = Filled(new(), 'z');
        nodes.Net.Loses = static (_, _, message) => message is Mutations;
        nodes.Connect("n1").Lines("ZREMRANGEBYRANK k 0 -1");
        nodes.Run(100);
        nodes.Connect("n3").Lines("CONSISTENCY one", "ZADD k 999 m600");
        nodes.Net.Loses = static (_, _, _) => false;
        nodes.Run(3_000);

        nodes.Connect("n3").Lines("ZCARD k", "ZSCORE k m600").ShouldBe("1 999");
    }

    [Fact]
    public void A_copy_that_its_own_round_changes_is_the_same_on_all_nodes()
    {
        using var nodes = Filled(new(), 'h');
        nodes.Connect("n1").Lines("CONSISTENCY linearizable", "MULTI", "COPY k e", "HSET e m1 x", "EXEC");
        nodes.Net.DeliverAll();

        nodes.Net.CheckIdentical();
        nodes["n1"].Replica.Status.Counters.Superseded.ShouldBe(0);
    }

    [Fact]
    public void A_write_between_the_draft_and_the_commit_of_a_removal_stays()
    {
        using var nodes = Filled(new(), 'z');
        var remover = nodes.Connect("n1");
        remover.Lines("CONSISTENCY linearizable", "INCR n");
        nodes.Net.Loses = static (_, _, message) => message is Accepted;
        remover.Begin("ZREMRANGEBYRANK k 0 299");
        nodes.Run(100);
        nodes.Connect("n3").Lines("CONSISTENCY one", "ZADD k 999 m600");
        nodes.Run(100);
        nodes.Net.Loses = static (_, _, _) => false;

        remover.AwaitLines().ShouldBe("300");
        remover.Lines("ZSCORE k m600").ShouldBe("999");
    }

    private static int CountRuns(Mutations message)
    {
        var runs = 0;
        for (var records = message.Records.Span; !records.IsEmpty;)
            runs += EntryRecord.Read(ref records, message.Origin).IsRun ? 1 : 0;
        return runs;
    }

    // The commands for the other types reply with the same error.
    private static string Describe(TestGroups nodes, string key) => nodes.Connect("n3").Lines(
        $"PEXPIRETIME {key}", $"HLEN {key}", $"HMGET {key} m1 m600", $"SORT_RO {key} ALPHA", $"LRANGE {key} 0 -1",
        $"ZRANGE {key} 0 -1 WITHSCORES", $"XRANGE {key} - +", $"XPENDING {key} g");

    private static TestGroups Filled(ReplicaSettings settings, char type)
    {
        var nodes = TestGroups.OfDefaultGroup(settings with { AntiEntropyIntervalMs = 0 }, "n1", "n2", "n3");
        nodes.Run(2_000);
        var lines = Enumerable.Range(1, Length).Select(i => type switch
        {
            'h' => $"HSET k m{i} {i}",
            's' => $"SADD k m{i}",
            'z' => $"ZADD k {i / 3} m{i}",
            'l' => $"RPUSH k {i % 2}",
            _ => $"XADD k {i} f v",
        });
        string[] group = type == 'x' ? ["XGROUP CREATE k g 0", "XREADGROUP GROUP g c STREAMS k >"] : [];
        nodes.Connect("n1").Lines([.. lines, .. group, "SADD d a b", "EXPIREAT k 9999999999"]);
        nodes.Net.DeliverAll();
        return nodes;
    }
}
