namespace KvStore.Node.Tests.Store;

/// <summary>
/// A registered replica that does not come back: the operator is told what waits for it, and what to do.
/// </summary>
public sealed class AwayReplicaTests : NodeSpec
{
    [Fact]
    public async Task A_replica_that_is_away_for_long_while_deletions_wait_is_said_with_the_command_that_ends_it_once_an_hour()
    {
        var clock = new ForwardClock();
        await using var node = await StartNodeAsync(
            "kv.node.name = here, akka.loglevel = WARNING, kv.consistency.without-majority = serve", time: clock);
        var warnings = WatchWarnings(node, containing: "kv forget");
        await using (await StartNodeAsync("kv.node.name = gone", join: node))
            await AwaitReplyContainingAsync(node, "KVDATA REPLICAS\n", "gone");

        await node.TalkAsync("SET k v\nDEL k\n");
        await AwaitAssertAsync(async () => (await AwaitedAsync(node)).ShouldStartWith("gone="));
        await ForwardAsync(node, clock, minutes: 9, expired: 1);
        (await AwaitedAsync(node)).ShouldStartWith("gone=5");
        warnings.HasMessages.ShouldBeFalse();

        await ForwardAsync(node, clock, minutes: 2, expired: 2);
        var warning = $"{(await warnings.ExpectMsgAsync<Warning>()).Message}";
        warning.ShouldContain("replica gone (store 1235) has been away for 11 minutes, and ");
        warning.ShouldContain($" kv forget gone --at {node.Node.Endpoints.Gateway}; writes stored");

        await ForwardAsync(node, clock, minutes: 58, expired: 3);
        warnings.HasMessages.ShouldBeFalse();
        await ForwardAsync(node, clock, minutes: 3, expired: 4);
        await warnings.ExpectMsgAsync<Warning>();

        await node.TalkAsync("KVDATA FORGET gone\n");
        (await AwaitedAsync(node)).ShouldBeEmpty();
        await ForwardAsync(node, clock, minutes: 90, expired: 5);
        warnings.HasMessages.ShouldBeFalse();
    }

    /// <summary>Lets time pass until a tick has seen it, which finds a key that expires meanwhile.</summary>
    private async Task ForwardAsync(NodeFixture node, ForwardClock clock, int minutes, int expired)
    {
        await node.TalkAsync("SET expiring v EX 60\n");
        clock.Forward(TimeSpan.FromMinutes(minutes));
        await AwaitReplyContainingAsync(node, "INFO stats\n", $"\nexpired_keys:{expired}\n");
    }

    private static async Task<string> AwaitedAsync(NodeFixture node)
    {
        const string field = "replicas_awaited_for_collection:";
        return (await node.TalkAsync("INFO replication\n")).Split('\n').Single(
            static l => l.StartsWith(field, StringComparison.Ordinal))[field.Length..];
    }
}
