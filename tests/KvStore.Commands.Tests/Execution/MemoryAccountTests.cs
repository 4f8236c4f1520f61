using KvStore.Commands.Execution;
using KvStore.Commands.Tests.Routing;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Serving.Pipeline;

namespace KvStore.Commands.Tests.Execution;

/// <summary>A node that has 6 MiB for a request, and keys of 8 MB that are mostly on its disk.</summary>
public sealed class MemoryAccountTests(MemoryAccountTests.Sample sample) : IClassFixture<MemoryAccountTests.Sample>
{
    private const int Values = 500;

    private static readonly string Long = new('v', 16_000);
    private static readonly int[] Numbers = [.. Enumerable.Range(0, Values)];

    private static readonly ReplicaSettings Small = new()
    {
        Durable = true, ValuesInMemoryBytes = 64_000, MachineMemoryBytes = 48 << 20, LongestMessageBytes = 1 << 20,
    };

    private readonly TestStore _store = sample.Store;

    [Theory]
    [InlineData("DUMP hash")]
    [InlineData("DUMP chunks")]
    [InlineData("RENAME hash other")]
    [InlineData("RENAMENX chunks other")]
    [InlineData("COPY hash list REPLACE")]
    [InlineData("COPY set other")]
    [InlineData("MOVE hash 1")]
    [InlineData("BITOP NOT other chunks")]
    [InlineData("LCS chunks short LEN")]
    [InlineData("SORT list GET s* STORE other")]
    [InlineData("SORT list BY s* ALPHA")]
    [InlineData("SORT set ALPHA")]
    [InlineData("SUNION set")]
    [InlineData("SDIFF set missing")]
    [InlineData("SINTERSTORE other set set")]
    [InlineData("ZUNION 1 set")]
    [InlineData("ZDIFFSTORE other 1 set")]
    [InlineData("ZINTER 1 set")]
    [InlineData("GEOSEARCHSTORE other places FROMLONLAT 1 1 BYRADIUS 1 km")]
    public void A_command_that_cannot_fit_is_refused_and_changes_nothing(string command) =>
        ShouldBeRefused([command], "-OOM the request ");

    [Fact]
    public void The_places_that_a_search_sorts_are_charged()
    {
        using var store = new TestStore(settings: new() { MachineMemoryBytes = 8 << 20 });
        foreach (var batch in Enumerable.Range(0, 70_000).Chunk(1_000))
            store.Resp(["GEOADD", "places", .. batch.SelectMany(static i => (string[])["1", "1", $"{i}"])]);
        var search = "GEOSEARCH places FROMLONLAT 1 1 BYRADIUS 1 km COUNT 1".Split(' ');

        store.Resp(search).ShouldStartWith("-OOM the request ");

        store.Resp([.. search, "ANY"]).ShouldStartWith("*1");
    }

    [Fact]
    public void A_text_that_outgrows_its_document_is_refused() =>
        ShouldBeRefused([$"JSON.GET wide INDENT {Long} $"], "-OOM the request ");

    [Theory]
    [InlineData(3 << 20)]
    [InlineData(7 << 18)]
    public void A_value_that_cannot_be_logged_is_refused_alone_and_in_a_transaction(int bytes)
    {
        var set = $"SET other {new string('v', bytes)}";
        var request = TestStore.Encode(set.Split(' '));

        // As from a socket, which never delivers so much at once.
        (_store.Send(request[..1_000]) + _store.Send(request[1_000..])).ShouldStartWith("-OOM the request ");
        ShouldBeRefused(["MULTI", set, "EXEC"], "-EXECABORT ");
    }

    [Fact]
    public void A_reply_that_exceeds_the_limit_is_refused_before_most_of_its_cold_values_are_read()
    {
        using var store = new TestStore(new() { MaxReplyBytes = 12 << 20 }, Small);
        foreach (var i in Enumerable.Range(0, 2 * Values))
            store.Resp("HSET", "hash", $"{i}", Long);

        store.Resp("HVALS", "hash").ShouldContain("exceeds kv.limits.reply");

        store.Replica.Cold.Counters.BlockingReads.ShouldBeLessThan(20);
    }

    [Fact]
    public void A_reply_to_another_node_needs_room_for_its_copies()
    {
        using var nodes = TestGroups.OfDefaultGroup(Small with { MachineMemoryBytes = 200 << 20 }, "n1", "n2");
        nodes.Run(2_000);
        var client = nodes.Connect("n1");
        client.Resp($"SETRANGE sparse {20 << 20} x", "CONSISTENCY linearizable", "MULTI", "SET other v", "GET sparse");

        client.Resp("EXEC").ShouldContain("reply exceeds the free memory of the node");
    }

    [Fact]
    public void A_transaction_is_not_queued_beyond_the_memory_even_if_it_writes_nothing()
    {
        using var store = new TestStore(settings: Small);
        store.Replica.Tick();
        store.Resp("MULTI");

        var replies = Numbers.Select(_ => store.Resp("ECHO", Long)).ToList();

        replies.First(static reply => reply != "+QUEUED\r\n").ShouldStartWith("-OOM the request is longer than");
    }

    [Fact]
    public void A_request_that_cannot_be_forwarded_is_refused_before_it_is_copied()
    {
        using var nodes = TestGroups.OfDefaultGroup(Small, "n1", "n2");
        nodes.Run(2_000);
        var client = nodes.Connect("n1");
        client.Resp("CONSISTENCY linearizable");
        client.Resp(["MULTI", .. Numbers.Take(Values / 6).Select(static i => $"HDEL hash {i}{Long}")]);

        client.Resp("EXEC").ShouldContain("longer than this node has memory to forward; not applied");
    }

    [Fact]
    public void A_copy_of_cold_values_is_refused_before_they_are_read()
    {
        var reads = _store.Replica.Cold.Counters.BlockingReads;

        _store.Send("MULTI\nRENAME hash other\nEXEC\n").ShouldContain("OOM");

        _store.Replica.Cold.Counters.BlockingReads.ShouldBe(reads);
    }

    [Theory]
    [InlineData("JSON.NUMINCRBY d# .n 1")]
    [InlineData("COPY d# copy#")]
    public void A_transaction_is_charged_as_it_goes_and_rolled_back_whole(string command)
    {
        var commands = Numbers.Select(i => command.Replace("#", $"{i}", StringComparison.Ordinal));

        ShouldBeRefused(["MULTI", .. commands, "EXEC"], "-EXECABORT Transaction discarded because of: OOM the request");

        _store.Send("JSON.GET d0 .n\n").ShouldBe("0\n");
    }

    [Theory]
    [InlineData("BITCOUNT chunks")]
    [InlineData("HSCAN hash 0 COUNT 1000 MATCH none")]
    [InlineData("SINTERCARD 1 set")]
    [InlineData("DUMP d0")]
    [InlineData("COPY d0 d1 REPLACE")]
    public void What_holds_little_at_a_time_is_not_refused(string command) =>
        _store.Resp(command.Split(' ')).ShouldNotStartWith("-");

    [Fact]
    public void A_reply_that_cannot_fit_alone_is_refused()
    {
        using var store = new TestStore(settings: Small, memory: new());
        store.Batch.Output.Claim = new ReplyClaim(store.Parts.Memory, store.Batch, store.Session);
        store.Resp("SET", "k", Long);

        store.Resp(["MGET", .. Enumerable.Repeat("k", 2 * Values)])
            .ShouldStartWith("-ERR reply exceeds the free memory of the node");
    }

    [Theory]
    [InlineData("GET other")]
    [InlineData("SET other v")]
    public void A_transaction_whose_short_replies_add_up_beyond_the_memory_is_discarded(string first)
    {
        using var store = new TestStore(settings: Small, memory: new());
        store.Batch.Output.Claim = new ReplyClaim(store.Parts.Memory, store.Batch, store.Session);
        store.Resp("SET", "k", Long);
        foreach (var command in (string[])["MULTI", first, .. Enumerable.Repeat("GET k", 2 * Values)])
            store.Resp(command.Split(' '));

        store.Resp("EXEC").ShouldStartWith("-EXECABORT Transaction discarded because of: reply exceeds the free");

        store.Resp("EXISTS", "other").ShouldBe(":0\r\n");
    }

    [Fact]
    public void A_write_that_the_log_has_no_room_for_is_refused()
    {
        using var store = new TestStore(settings: Small with { MachineMemoryBytes = 8L << 30 });
        foreach (var i in Numbers)
            store.Resp("HSET", "hash", $"{i}", Long);
        store.Replica.Data.Writes.ObserveDisk(new(SizeBytes: 1 << 30) { WriteBytes = 4 << 20 });

        store.Resp("RENAME", "hash", "other").ShouldContain("that this node's disk has room for; not applied");

        store.Replica.Data.Writes.ObserveDisk(new(SizeBytes: 1 << 30) { WriteBytes = 16 << 20 });
        store.Resp("RENAME", "hash", "other").ShouldBe("+OK\r\n");
    }

    [Fact]
    public void A_value_that_must_be_written_again_to_lose_its_deadline_is_charged()
    {
        var settings = Small with { MemoryLimitBytes = 1 << 30, Eviction = EvictionPolicy.VolatileLru };
        using var nodes = TestGroups.OfDefaultGroup(settings, "n1", "n2");
        nodes.Run(2_000);
        var client = nodes.Connect("n1");
        client.Resp([.. Numbers.Take(Values / 4).Select(static i => $"HSET hash {i} {Long}"), "EXPIRE hash 1000"]);

        client.Resp("PERSIST hash").ShouldStartWith("-OOM the request ");

        client.Resp("PEXPIRETIME hash").ShouldNotBe(":-1");
    }

    [Fact]
    public void A_node_that_has_stopped_loading_names_the_cause()
    {
        using var nodes = TestGroups.OfDefaultGroup(new ReplicaSettings { LoadLimitBytes = 1 << 20 }, "n1", "n2");
        nodes.Connect("n1").Resp($"SET large {new string('v', 2 << 20)}");
        nodes.Start("n3", SlotMap.DefaultGroup);
        nodes.Run(3_000);
        nodes["n3"].Store.ServerInfo.Loading = !nodes["n3"].Replica.Ready;

        nodes.Connect("n3").Resp("GET large").ShouldStartWith("-LOADING this node has stopped loading, because");
    }

    [Theory]
    [InlineData("leader")]
    [InlineData("linearizable")]
    public void A_write_must_fit_the_smallest_node_of_the_group(string level)
    {
        using var nodes = TestGroups.OfDefaultGroup(Small with { MachineMemoryBytes = 8L << 30 }, "n1", "n2");
        nodes.Run(2_000);
        var client = nodes.Connect("n1");
        client.Resp([.. Numbers.Take(Values / 4).Select(static i => $"HSET hash {i} {Long}"), $"CONSISTENCY {level}"]);
        client.Resp("COPY hash first").ShouldBe(":1");

        var told = nodes.Net.Told;
        nodes.Net.Told = settings => told(settings) with { MachineMemoryBytes = Small.MachineMemoryBytes };
        nodes.Start("n3", SlotMap.DefaultGroup);
        nodes.Run(10_000);

        client.Resp("COPY hash second").ShouldContain("more than node n3 has memory for; not applied");
        nodes.Connect("n2").Resp($"SET second {new string('v', 3 << 20)}").ShouldContain("node n3 has memory for");

        var silent = nodes["n3"].Replica.Incarnation;
        nodes.Net.Loses = (from, _, _) => from == silent;
        nodes.Run(5_000);

        client.Resp("COPY hash second").ShouldContain("node n3 has memory for");
    }

    [Fact]
    public void A_failed_allocation_ends_a_read_and_not_the_store()
    {
        using var store = new TestStore();
        store.Resp("SET", "k", "v");
        store.Parts.Executor.AddObserver(new FailingReads());

        store.Resp("GET", "k").ShouldBe($"-{Errors.AllocationFailed}\r\n");
        store.Send("MULTI\nSET k other\nGET k\nEXEC\n").ShouldContain("discarded because of: OOM");

        store.Send("SET k third GET\n").ShouldBe("v\n");
    }

    private void ShouldBeRefused(string[] commands, string error)
    {
        var number = _store.Replica.Status.LastNumber;

        commands.Select(command => _store.Resp(command.Split(' '))).ToList()[^1].ShouldStartWith(error);

        _store.Replica.Status.LastNumber.ShouldBe(number);
        _store.Send("EXISTS hash chunks set list other copy0\n").ShouldBe("4\n");
    }

    /// <summary>The data, which no test changes.</summary>
    public sealed class Sample : IDisposable
    {
        public Sample()
        {
            foreach (var i in Numbers)
            {
                Store.Resp("HSET", "hash", $"{i}", Long);
                Store.Resp("APPEND", "chunks", Long);
                Store.Resp("SET", $"s{i}", Long);
                Store.Resp("SADD", "set", $"{i}{Long}");
                Store.Resp("GEOADD", "places", "1", "1", $"{i}{Long}");
                Store.Resp("RPUSH", "list", $"{i}");
                Store.Resp("JSON.SET", $"d{i}", "$", $"{{\"n\":0,\"text\":\"{Long}\"}}");
            }
            Store.Resp("SET", "short", "v");
            Store.Resp("JSON.SET", "wide", "$", $"[{string.Join(',', Numbers)}]");
        }

        internal TestStore Store { get; } = new(settings: Small);

        public void Dispose() => Store.Dispose();
    }

    private sealed class FailingReads : ICommandObserver
    {
        public void OnExecuting(ref readonly CommandContext context)
        {
            if (context.Spec.Name == "get")
                GC.KeepAlive(new byte[int.MaxValue]);
        }

        public void OnExecuted(ref readonly CommandContext context)
        {
        }
    }
}
