using KvStore.Commands.Tests.Routing;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Forwarding;

[Trait("Category", "Gate")]
public sealed class FullCacheTests
{
    private const long Limit = 1 << 20;

    [Theory]
    [InlineData("n1", "CONDITIONAL leader", "SET a 1|INCR a", "OK 2")]
    [InlineData("n2", "CONDITIONAL leader", "MULTI|INCR a|EXEC", "OK QUEUED 1")]
    [InlineData("n2", "CONDITIONAL leader", "EVAL \"INCR a\" 0|INCR a", ":1 2")]
    [InlineData("n2", "linearizable", "EVAL \"INCR a\" 0", ":1")]
    public void A_write_waits_for_many_slices_of_evictions(string node, string level, string commands, string replies)
    {
        using var nodes = Overfilled(keys: 5_000, valueBytes: 300);
        var client = nodes.Connect(node);
        client.Lines($"CONSISTENCY {level}");

        client.Lines(commands.Split('|')).ShouldBe(replies);

        nodes["n1"].Replica.Data.MemoryBytes.ShouldBeLessThan(Limit * 11 / 10);
    }

    [Theory]
    [InlineData("CONDITIONAL leader")]
    [InlineData("linearizable")]
    public void A_write_waits_for_the_collection_of_tombstones_while_reads_go_on(string level)
    {
        using var nodes = Overfilled(keys: 35_000, valueBytes: 1);
        var (writer, reader) = (nodes.Connect("n1"), nodes.Connect("n1"));
        writer.Lines($"CONSISTENCY {level}");
        reader.Lines($"CONSISTENCY {level}");

        writer.Begin("EVAL \"INCR a\" 0", "INCR b");
        nodes.RunUntil(() => nodes["n1"].Replica.Writes.IsEvictionPaused);

        reader.Lines("EXISTS b").ShouldBe("0");
        writer.AwaitLines().ShouldBe(":1 1");
    }

    [Theory]
    [InlineData("CONDITIONAL leader")]
    [InlineData("linearizable")]
    public void Commands_that_add_no_data_do_not_wait_for_room(string level)
    {
        using var nodes = Overfilled(keys: 35_000, valueBytes: 1);
        var (writer, other) = (nodes.Connect("n1"), nodes.Connect("n1"));
        writer.Lines($"CONSISTENCY {level}");
        other.Lines($"CONSISTENCY {level}", "DEL b");
        writer.Begin("MULTI", "DEL a", "XGROUP CREATE s g $ MKSTREAM", "EXEC");
        nodes.RunUntil(() => nodes["n1"].Replica.Writes.IsEvictionPaused);
        var pausedMs = nodes["n1"].Replica.ElapsedMs;

        other.Lines("EVAL_RO \"EXISTS s\" 0").ShouldBe(":0");
        other.Lines("DEL s").ShouldBe("0");
        other.Lines("MULTI", "DEL s", "EXEC").ShouldBe("OK QUEUED 0");
        writer.IsWaiting.ShouldBeTrue();
        other.Lines("FLUSHALL").ShouldBe("OK");

        nodes["n1"].Replica.ElapsedMs.ShouldBeLessThan(pausedMs + 500);
    }

    private static TestGroups Overfilled(int keys, int valueBytes)
    {
        var settings = new ReplicaSettings { MemoryLimitBytes = Limit, Eviction = EvictionPolicy.AllKeysLru };
        var nodes = TestGroups.OfDefaultGroup(["n1", "n2", "n3"], settings, static () => new TestScripts());
        nodes["n1"].Turn(() =>
        {
            for (var i = 0; i < keys; i++)
                nodes["n1"].Replica.Writes.Set(System.Text.Encoding.ASCII.GetBytes($"k{i}"), new byte[valueBytes]);
        });
        nodes.Run(2_000);
        return nodes;
    }
}
