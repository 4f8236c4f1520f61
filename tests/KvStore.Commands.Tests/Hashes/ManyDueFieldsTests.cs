using KvStore.Commands.Tests.Routing;
using KvStore.Core.Replication;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;

namespace KvStore.Commands.Tests.Hashes;

/// <summary>A hash with more due fields than one step may expire.</summary>
public sealed class ManyDueFieldsTests
{
    private const int Slice = 1_024;
    private const int Fields = 4 * Slice;

    /// <summary>The commands that give a hash four slices of fields for two seconds, and one for ever.</summary>
    internal static string[] Fill(string key) =>
    [
        $"HSET {key} stays v",
        .. Enumerable.Range(0, Fields).Chunk(Slice)
            .Select(part => $"HSETEX {key} PX 2000 FIELDS {Slice} {string.Join(" v ", part)} v"),
    ];

    [Fact]
    public void A_command_yields_after_each_slice()
    {
        using var store = WithDueFields();
        var batch = new CommandBatch(store.Limits);
        new RequestParser(store.Limits, StoreCommands.Table).Parse("HLEN h\n"u8.ToArray(), batch);

        for (var expired = Slice; expired <= Fields; expired += Slice)
        {
            store.Dispatcher.Run(batch, store.Session)
                .ShouldBe(expired < Fields ? BatchStatus.OutputFull : BatchStatus.Done);
            Expired(store.Replica).ShouldBe(expired);
        }

        batch.Output.Written.ToArray().ShouldBe("1\n"u8.ToArray());
    }

    [Fact]
    public void A_flush_expires_no_field()
    {
        using var store = WithDueFields();
        store.Replica.Writes.BeginFlush(0).Complete();
        (store.Send("EXISTS h\n"), Expired(store.Replica)).ShouldBe(("0\n", 0));
    }

    [Fact]
    public void A_forwarded_pipeline_runs_once()
    {
        using var nodes = TestGroups.OfDefaultGroup("n1", "n2");
        var client = nodes.Connect("n2");
        client.Lines(Fill("h"));
        nodes["n1"].Replica.Data.SweepsExpired = false;
        nodes.Run(2_500);

        client.Lines("INCR n", "HINCRBY h 7 1", "INCR n", "HLEN h").ShouldBe("1 1 2 2");
    }

    [Fact]
    public void A_peer_expires_only_the_field_that_a_write_replaces()
    {
        using var nodes = TestGroups.OfDefaultGroup("n1", "n2");
        var client = nodes.Connect("n1");
        client.Lines(Fill("h"));
        nodes["n2"].Replica.Data.SweepsExpired = false;
        nodes.Run(2_500);

        client.Lines("HSET h 7 new");
        nodes.Run(100);

        Expired(nodes["n2"].Replica).ShouldBe(1);
        nodes.Connect("n2").Lines("HGET h 7", "HLEN h").ShouldBe("new 2");
    }

    [Fact]
    public void A_move_takes_the_fields_that_are_left()
    {
        using var groups = new TestGroups();
        var (client, key) = (groups.Connect("g1-1"), groups.KeyOf("g1"));
        client.Lines(Fill(key));
        foreach (var host in groups.Hosts)
            host.Replica.Data.SweepsExpired = false;
        groups.Run(2_500);

        groups.Rebalance("g1");

        client.Lines($"HGETALL {key}").ShouldBe("stays v");
    }

    private static long Expired(Replica replica) => replica.Status.Counters.Expired;

    private static TestStore WithDueFields()
    {
        var store = new TestStore();
        store.Send(string.Join('\n', Fill("h")) + "\n");
        store.Replica.Advance(TestStore.StartMs + 2_000);
        return store;
    }
}
