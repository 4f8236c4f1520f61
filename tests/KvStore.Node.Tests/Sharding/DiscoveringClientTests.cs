using KvStore.Client;

namespace KvStore.Node.Tests.Sharding;

/// <summary>A client that sends each command to its key's group, against real nodes.</summary>
public sealed class DiscoveringClientTests : NodeSpec
{
    private const string SecondGroup = "akka.cluster.roles = [kv-group-g2]\n";

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_command_on_both_groups_reads_the_earlier_writes_and_the_session_covers_both()
    {
        await using var first = await StartNodeAsync("kv.node.name = first");
        await using var second = await StartNodeAsync(SecondGroup + "kv.node.name = second", join: first);
        await using var third = await StartNodeAsync(SecondGroup + "kv.node.name = third", join: second);
        await AwaitReplyContainingAsync(first, "KVSHARDS STATUS\n", "third | ready");
        await AwaitAssertAsync(async () => (await first.TalkAsync("KVSHARDS START\n")).ShouldNotStartWith("ERR"));
        await AwaitReplyContainingAsync(first, "KVSHARDS STATUS\n", "g2 | ready | 8192 slots");
        // The client's clock stands, so a session that it cannot copy is not hidden by its timeout.
        var options = KvClientOptions.Parse($"{first.Node.Endpoints.Gateway}");
        (options.DiscoversNodes, options.Name, options.Time) = (true, "discovering", new StoppedTimers());
        await using var client = new KvClient(options);
        await AwaitAssertAsync(async () =>
        {
            await client.SetAsync("a", 0);
            var clients = await second.TalkAsync("CLIENT LIST\n") + await third.TalkAsync("CLIENT LIST\n");
            clients.ShouldMatch("name=discovering .*cmd=set");
        });

        // "a" is in the second group, and "b" in the first.
        for (var round = 1; round <= 50; round++)
        {
            var written = Task.WhenAll(client.SetAsync("a", round), client.SetAsync("b", round));
            var values = await client.ExecuteAsync("MGET", "a", "b").WaitAsync(NodeFixture.Patience);
            values.Items.Select(static value => value.ToString()).ShouldBe([$"{round}", $"{round}"]);
            await written;
        }
        await client.ExecuteAsync("MSET", "a", "last", "b", "last");
        var session = await client.GetSessionAsync();

        foreach (var node in (NodeFixture[])[first, second, third])
        {
            await using var other = new KvClient($"{node.Node.Endpoints.Gateway}");
            await other.AwaitSessionAsync(session);
            (await other.ExecuteAsync("MGET", "a", "b")).Items.ShouldAllBe(static value => value.ToString() == "last");
        }
    }

    private sealed class StoppedTimers : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }
}
