using KvStore.Commands.Views.Shards;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Routing;

/// <summary>A move from the second group to the first, which cannot advance because its chunks are delayed.</summary>
public sealed class HeldWriterTests : RoutingSpec
{
    [Theory]
    [InlineData("GET {far}\nINCR {far}", "1 2")]
    [InlineData("MULTI\nINCR {far}\nEXEC", "OK QUEUED 2")]
    [InlineData("EVAL \"INCR $1\" 1 {far}", ":2")]
    [InlineData("CONSISTENCY linearizable\nINCR {far}", "OK 2")]
    public void A_held_write_waits_without_an_error_while_reads_and_other_writes_go_on(string commands, string replies)
    {
        Client.Lines($"SET {Far} 1");
        HoldWriters();

        var writer = Groups.Connect("g1-2").Begin(commands.Replace("{far}", Far, StringComparison.Ordinal));
        Groups.Run(1_000);
        Client.Lines($"GET {Far}", $"INCR {Near}").ShouldBe("1 1");

        Groups.Delays = static (_, _) => false;
        writer.AwaitLines().ShouldBe(replies);
    }

    [Fact]
    public void A_blocking_pop_is_not_held()
    {
        Client.Lines($"RPUSH {Far} job");
        HoldWriters();
        var sinceMs = Groups.Net.NowMs;

        Groups.Connect("g2-1").Lines($"BLPOP {Far} 1").ShouldBe($"{Far} job");
        Groups.Net.NowMs.ShouldBe(sinceMs);
    }

    [Fact]
    public void A_move_without_progress_is_reported_with_its_key_escaped_and_shortened()
    {
        BeginMove();
        Groups.Run(11_000);
        var stall = ShardStatus.Of(Groups["g2-1"].Replica).Stall.ShouldNotBeNull();
        stall.ShouldStartWith($"the move from g2 to g1 makes no progress at a key that begins with \"{{{Far}}}\\r\\nk");
        stall.ShouldEndWith("k\": g1 acknowledges nothing");
        stall.Length.ShouldBeLessThan(250);
    }

    private void HoldWriters()
    {
        BeginMove();
        var hold = new MoveHold(Groups.Cluster.Map.Move!.Attempt, HoldsAll: true, []);
        foreach (var replica in Groups.Net.Replicas)
            Groups.Net.Turn(replica, r => r.Receive(hold));
    }

    private void BeginMove()
    {
        var elements = string.Join(' ', Enumerable.Repeat(new string('v', 1_000), 50));
        for (var i = 0; i < 12; i++)
            Client.Lines($"RPUSH \"{{{Far}}}\\r\\n{new string('k', 300)}\" {elements}").ShouldBe($"{50 * (i + 1)}");
        Groups.Delays = static (_, message) => message is SlotChunk;
        Groups.Cluster.Plan(0, "g2");
        Groups.RunUntil(() => Groups.Hosts.All(static host => host.Replica.Groups.Map.Move is not null));
    }
}
