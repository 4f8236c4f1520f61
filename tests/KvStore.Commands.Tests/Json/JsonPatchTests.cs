using KvStore.Core.Binary;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;

namespace KvStore.Commands.Tests.Json;

public sealed class JsonPatchTests
{
    private static readonly ReplicaSettings Settings = new() { Durable = true };
    private static readonly byte[] Name = new StorageKey(0, "k"u8, KeyType.Json, "$"u8).ToArray();

    private static readonly string[] Updates =
    [
        "ARRAPPEND k $.a 1", "ARRINSERT k $.a 9000 1", "ARRPOP k $.a 0", "ARRTRIM k $.a 1 -2", "NUMINCRBY k $.n 99",
        "NUMMULTBY k $.n 2", "NUMPOWBY k $.n 2", "TOGGLE k $.t", "STRAPPEND k $.s \"x\"", "SET k $.o.k9000 []",
        "SET k $.o.new 1", "MSET k $.n 1 k $.t true", "MERGE k $.o {\"k7\":null,\"x\":1}", "DEL k $.o.k8000",
        "FORGET k $.a[5]", "CLEAR k $.n",
    ];

    [Theory]
    [InlineData("leader")]
    [InlineData("linearizable")]
    public void An_update_of_a_megabyte_logs_sends_and_allocates_little(string level)
    {
        using var nodes = Start(Settings, level, Document(new(1), 40_000));
        Run(nodes, "JSON.OBJLEN", "k");
        var (logged, sent) = (new ByteWriter(), 0);
        nodes.Cluster.Logged = (_, item) => LogItemCodec.Write(logged, item);
        nodes.Cluster.Published = message => sent += message.Records.Length;

        foreach (var update in Updates)
        {
            logged.CutTo(sent = 0);
            var allocated = GC.GetAllocatedBytesForCurrentThread();
            Run(nodes, ("JSON." + update).Split(' ')).ShouldNotStartWith("-");
            nodes.Exchange();

            (GC.GetAllocatedBytesForCurrentThread() - allocated).ShouldBeLessThan(400_000, update);
            sent.ShouldBeInRange(1, 200, update);
            logged.Length.ShouldBeInRange(1, 3 * 500, update);
        }
        nodes.Cluster.CheckIdentical();
    }

    [Fact]
    public void Evicting_peers_get_whole_documents()
    {
        var document = Document(new(1), 1_000);
        var cache = Settings with { MemoryLimitBytes = 1 << 30, Eviction = EvictionPolicy.AllKeysLru };
        using var nodes = Start(cache, "leader", document);
        var sent = 0;
        nodes.Cluster.Published = message => sent += message.Records.Length;

        Run(nodes, "JSON.NUMINCRBY", "k", "$.n", "1");

        sent.ShouldBeGreaterThan(document.Length);
    }

    [Theory]
    [InlineData(1, "leader", 600)]
    [InlineData(2, "linearizable", 600)]
    [InlineData(3, "linearizable", 150)]
    [Trait("Category", "Gate")]
    public void Patches_give_the_replies_contents_and_digests_of_whole_writes(int seed, string level, int children)
    {
        var random = new Random(seed);
        using var nodes = Start(Settings with { PatchedAboveBytes = 64 }, level, "1");
        using var whole = new TestStore(settings: new() { PatchedAboveBytes = int.MaxValue });
        for (var i = 0; i < 250; i++)
        {
            string[][] commands = i % 100 == 0 ? [["JSON.SET", "k", "$", Document(random, children)]]
                : i % 5 == 0 ? [["MULTI"], Draw(random, children), Draw(random, children), ["EXEC"]]
                : [Draw(random, children)];
            foreach (var command in commands)
                Run(nodes, command).ShouldBe(whole.Resp(command), string.Join(' ', command));
            nodes.Exchange();
            string[] read = ["JSON.GET", "k", ".", Path(random, children)];
            nodes.Send(nodes.Follower, TestStore.Encode(read)).ShouldBe(whole.Resp(read));
            if (i % 7 == 0)
                CheckDigests(nodes);
        }
    }

    [Theory]
    [InlineData("DEL k")]
    [InlineData("FLUSHALL")]
    [InlineData("JSON.SET k $ 1")]
    [InlineData("JSON.CLEAR k $.*")]
    [InlineData("RENAME k other")]
    public void A_draft_undoes_patches_whose_document_it_has_replaced(string replace)
    {
        using var nodes = Start(Settings, "linearizable", Document(new(1), 1_000));

        nodes.Lines(nodes.Leader, "MULTI", "JSON.ARRPOP k $.a 0", replace, "JSON.SET k $.n 5", "EXEC");
        nodes.Exchange();

        nodes.Cluster.CheckIdentical();
    }

    [Theory]
    [InlineData(127, "+OK")]
    [InlineData(128, "-ERR recursion")]
    public void No_patch_makes_a_document_too_deep(int depth, string reply)
    {
        using var store = new TestStore();
        store.Resp("JSON.SET", "k", "$", Document(new(1), 1_000));

        store.Resp("JSON.SET", "k", "$.n", new string('[', depth) + new string(']', depth)).ShouldStartWith(reply);
    }

    [Fact]
    public void A_plain_path_is_found_wherever_its_scan_stops()
    {
        using var store = new TestStore();
        for (var padding = 8_150; padding < 8_200; padding++)
        {
            store.Resp("JSON.SET", "k", "$", $$"""{"p":"{{new string('x', padding)}}\"","a":[1,{"b":234}]}""");
            store.Send("JSON.GET k .a[1].b\n").ShouldBe("234\n");
        }
    }

    private static void CheckDigests(TestNodes nodes)
    {
        using var rewritten = new Keyspace(hashSeed: 1);
        nodes.Leader.Replica.Data.Live.TryGet(Name, out var entry).ShouldBeTrue();
        rewritten.Apply(Name, entry, out _, out _);
        nodes.Cluster.Replicas.Select(static r => r.Data.Digest()).Distinct().ShouldBe([rewritten.Digest()]);
    }

    private static TestNodes Start(ReplicaSettings settings, string level, string document)
    {
        var nodes = new TestNodes(settings);
        nodes.Cluster.Run(10_000);
        Run(nodes, "CONSISTENCY", "CONDITIONAL", level).ShouldBe("+OK\r\n");
        Run(nodes, "JSON.SET", "k", "$", document).ShouldBe("+OK\r\n");
        nodes.Exchange();
        return nodes;
    }

    private static string Run(TestNodes nodes, params string[] words) =>
        nodes.Send(nodes.Leader, TestStore.Encode(words));

    private static string OneOf(Random random, params string[] choices) => choices[random.Next(choices.Length)];

    private static string Join(int count, Func<int, string> part) =>
        string.Join(',', Enumerable.Range(0, count).Select(part));

    private static string Text(Random random, int parts) =>
        $"\"{Join(parts, _ => OneOf(random, "x", "]", "{", "\\\"", "\\\\", "\\u0001", "\\\":"))}\"";

    private static string Value(Random random) => random.Next(200) == 0
        ? $"[{Join(300, _ => Text(random, 1))}]"
        : OneOf(random, "7", "99", "true", "null", "[]", "[1,[2]]", """{"k1":1,"k2":{}}""", Text(random, 2));

    private static string Document(Random random, int children) =>
        $$"""{"n":1,"a":[{{Join(children, _ => Value(random))}}],"s":{{Text(random, children)}},"o":"""
        + $$"""{{{Join(children, i => $"\"k{i}\":{Value(random)}")}}},"t":true}""";

    private static string Path(Random random, int children)
    {
        var (one, other) = (random.Next(children + 20), random.Next(-3, 3));
        return OneOf(
            random, $"$.a[{one}]", $"$.a[{other}]", $"$.o.k{one}", $"$.o.k{one}", $"$.o.k{other}", $"$.a[{one}].k1",
            $"$.a[{one},{other},{one}]", $"$.a[{one}:{one + 20}]", $"$.a[{one}::97]", "$..k2", "$.a[?(@==99)]");
    }

    private static string[] Draw(Random random, int children)
    {
        var (path, value, index) = (Path(random, children), Value(random), $"{random.Next(-children, children)}");
        var (array, text) = (OneOf(random, "$.a", "$['a','a']", path), OneOf(random, "$.s", "$['s','s']", path));
        return random.Next(12) switch
        {
            0 => ["JSON.SET", "k", path, value],
            1 => ["JSON.MSET", "k", path, value, "k", Path(random, children), Value(random)],
            2 => ["JSON.MERGE", "k", "$.o", $$"""{"k{{index}}":{{value}},"k{{random.Next(children)}}":null}"""],
            3 or 4 => [OneOf(random, "JSON.DEL", "JSON.DEL", "JSON.CLEAR", "JSON.TOGGLE"), "k", path],
            5 => ["JSON.NUMINCRBY", "k", path, index],
            6 => ["JSON.STRAPPEND", "k", text, Text(random, random.Next(200))],
            7 => ["JSON.ARRAPPEND", "k", array, value, "1"],
            8 => ["JSON.ARRINSERT", "k", array, index, value],
            9 => ["JSON.ARRPOP", "k", array, index],
            10 => ["JSON.ARRTRIM", "k", array, $"{random.Next(20)}", $"{-random.Next(1, 20)}"],
            _ => [OneOf(random, "JSON.STRLEN", "JSON.ARRLEN", "JSON.OBJLEN"), "k", "$.*"],
        };
    }
}
