using KvStore.Commands.Tests.Routing;
using KvStore.Commands.Tests.Sweep;

namespace KvStore.Commands.Tests.TimeSeries;

public sealed class LabelIndexTests
{
    private static readonly string[] Keys = ["a", "b", "c", "d", "e", "f"];
    private static readonly string[] Nodes = ["n1", "n2", "n3"];

    [Fact]
    public void A_query_reads_only_the_series_that_match()
    {
        using var node = new SmallNode();
        var numbers = Enumerable.Range(0, 2_000).ToList();
        node.Run([.. numbers.Select(static i => Words($"TS.CREATE s{i} LABELS a {i % 10} b {i / 10}"))]);
        var first = node.Run("MULTI; TS.QUERYINDEX a=1 b=(2,3); EXEC");
        node.Run([.. numbers.Select(static i => Words($"TS.ADD s{i} 1 1"))]);

        var later = node.Run("MULTI; TS.QUERYINDEX a=1 b=(2,3); EXEC");

        later.Reply.ShouldBe("*1\r\n*2\r\n$3\r\ns21\r\n$3\r\ns31\r\n");
        first.Accesses.ShouldBeGreaterThan(2_000);
        later.Accesses.ShouldBeLessThan(20);
    }

    [Theory]
    [InlineData("TS.ALTER k LABELS a other", true)]
    [InlineData("DEL k", true)]
    [InlineData("DEL k", false)]
    public void A_change_that_a_query_has_seen_may_still_be_rolled_back(string change, bool hasIndex)
    {
        using var node = new SmallNode();
        node.Run("TS.CREATE k LABELS a a; TS.ADD long 0 1; TS.ADD long 1000000 1");
        if (hasIndex)
            node.Run("TS.QUERYINDEX a=a");

        node.Run($"MULTI; {change}; TS.QUERYINDEX a=a; TS.RANGE long - + AGGREGATION avg 1 EMPTY; EXEC")
            .Reply.ShouldStartWith("-EXECABORT");

        node.Run("TS.QUERYINDEX a=a").Reply.ShouldBe("*1\r\n$1\r\nk\r\n");
    }

    [Fact]
    public void A_transaction_finds_the_series_that_it_has_created()
    {
        using var node = new SmallNode();
        node.Run("TS.QUERYINDEX a=a");

        node.Run("MULTI; TS.CREATE k LABELS a a; TS.QUERYINDEX a=a; EXEC").Reply.ShouldEndWith("*1\r\n$1\r\nk\r\n");
    }

    [Fact]
    public void Every_node_finds_the_series_that_it_has_after_random_writes_and_partitions()
    {
        var random = new Random(TestSeed.Value);
        using var nodes = TestGroups.OfDefaultGroup(Nodes);
        nodes.Run(2_000);
        var clients = Nodes.Select(nodes.Connect).ToArray();
        foreach (var client in clients)
            client.Lines("CONSISTENCY one").ShouldBe("OK");
        for (var step = 0; step < 1_500; step++)
        {
            var isPartitioned = step % 100 < 30;
            nodes.Net.Loses = (_, _, _) => isPartitioned;
            clients[random.Next(clients.Length)].Resp(RandomWrite(random));
            nodes.Run(random.Next(20));

            var (reader, value) = (clients[random.Next(clients.Length)], random.Next(3));
            var expected = Keys.Where(key => HasLabel(reader, key, $"l {value}")).ToList();
            Words(reader.Lines($"TS.QUERYINDEX l={value}")).Intersect(Keys, StringComparer.Ordinal)
                .ShouldBe(expected, $"step {step}");
        }
    }

    [Fact]
    public void Series_that_move_to_another_group_and_back_are_found_once()
    {
        using var groups = new TestGroups(replicas: 1);
        groups.Run(3_000);
        var client = groups.Connect("g1-1");
        client.Lines([.. Enumerable.Range(0, 40).Select(static i => $"TS.ADD s{i} 1 1 LABELS l v")]);
        const string sum = "TS.MRANGE - + FILTER l=v GROUPBY l REDUCE sum";
        client.Resp(sum).ShouldEndWith(":1 +40");

        groups.Rebalance("g2");
        client.Resp(sum).ShouldEndWith(":1 +40");
        client.Lines([.. Enumerable.Range(0, 40).Select(static i => $"TS.ADD t{i} 1 1 LABELS l v")]);
        groups.Rebalance();

        client.Resp(sum).ShouldEndWith(":1 +80");
    }

    [Theory]
    [InlineData(8 << 20, 0)]
    [InlineData(0, 7_500_000)]
    public void The_index_leaves_its_memory_to_the_data(long capacityBytes, long limitBytes)
    {
        using var store =
            new TestStore(settings: new() { CapacityBytes = capacityBytes, MemoryLimitBytes = limitBytes });
        var memory = store.Replica.Data.Writes.Derived;
        for (var i = 0; i < 2_000; i++)
            store.Send($"TS.CREATE s{i} LABELS a {i}\n");
        const string query = "MULTI\nTS.QUERYINDEX a=7\nEXEC\n";
        store.Send(query).ShouldContain("s7");
        memory.CacheBytes.ShouldBeGreaterThan(500_000);

        for (var i = 0; store.Replica.Data.MemoryBytes < 7 << 20; i++)
            store.Resp("SET", $"k{i}", new string('v', 10_000)).ShouldBe("+OK\r\n");

        memory.CacheBytes.ShouldBe(0);
        store.Send(query).ShouldContain("s7");
        memory.CacheBytes.ShouldBe(0);
    }

    private static string[] Words(string text) => text.Split(' ');

    private static bool HasLabel(TestClient client, string key, string label) =>
        client.Lines($"TS.INFO {key}").Contains($"labels {label} ", StringComparison.Ordinal);

    private static string RandomWrite(Random random)
    {
        var (key, other, value) = (random.GetItems(Keys, 1)[0], random.GetItems(Keys, 1)[0], random.Next(3));
        return random.Next(100) switch
        {
            < 25 => $"TS.ADD {key} {random.Next(1_000)} 1 LABELS l {value}",
            < 40 => $"TS.ALTER {key} LABELS l {value}",
            < 50 => $"DEL {key}",
            < 55 => $"SET {key} text",
            < 60 => $"HSET {key} f v",
            < 65 => $"HDEL {key} f",
            < 70 => $"CF.ADD {key} item",
            < 78 => $"PEXPIRE {key} {random.Next(1, 300)}",
            < 84 => $"PERSIST {key}",
            < 90 => $"RENAME {key} {other}",
            < 95 => $"COPY {key} {other} REPLACE",
            < 99 => "SWAPDB 0 1",
            _ => "FLUSHALL",
        };
    }
}
