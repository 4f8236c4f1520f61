using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Partitions;

/// <summary>
/// The first seed starts on an empty folder, and reaches no other seed, but may start alone. The default levels and
/// voters are unchanged.
/// </summary>
[Trait("Category", "Slow")]
public sealed class EmptySeedTests
{
    private const string Lock = "CONSISTENCY linearizable\nLOCK door 600000\n";

    private readonly string[] _seeds =
        [.. Enumerable.Range(0, 3).Select(static _ => $"127.0.0.1:{ReservedPorts.Next()}")];

    [Fact]
    [Trait("Category", "Gate")]
    public async Task It_grants_no_lock_that_is_held_and_runs_only_level_one()
    {
        await using (var first = await StartWithoutWaitingAsync(1))
        await using (var second = await StartWithoutWaitingAsync(2))
        {
            await UntilLockedAsync(second);
        }

        await using var alone = await StartWithoutWaitingAsync(1);
        await UntilStartedAsync(alone);

        (await alone.TalkAsync(Lock)).ShouldContain(
            "NOQUORUM needed replies from 2 of 3 voters, got: n1; only 1 of 3 expected voters has joined: connect the "
            + "other nodes or, if there are none, restart with kv.consistency.voters = 1; not applied");
        (await alone.AskAsync("SET k v")).ShouldStartWith("ERR READONLY no majority: this node reaches 1 of 3 voters");
        (await alone.TalkAsync("CONSISTENCY one\nSET k v\nINCR n\nGET k\n")).ShouldBe("OK\nOK\n1\nv\n");
    }

    [Fact]
    public async Task The_remedy_lets_it_commit_alone()
    {
        await using var alone = await StartWithoutWaitingAsync(1);
        await UntilStartedAsync(alone);
        (await alone.TalkAsync(Lock)).ShouldContain("NOQUORUM");
        await alone.KillAsync();

        await using var restarted =
            await StartWithoutWaitingAsync(1, alone.DataFolder, "--set", "kv.consistency.voters=1");

        await UntilLockedAsync(restarted);
    }

    [Fact]
    public async Task Seeds_of_other_groups_do_not_count()
    {
        await using var first = await StartAsync(1);
        await using var second = await StartAsync(2, dataFolder: null, "--set", "kv.group=g2");
        await using var third = await StartAsync(3, dataFolder: null, "--set", "kv.group=g3");

        await UntilLockedAsync(first);
    }

    private static Task UntilStartedAsync(NodeUnderTest node) => Eventually.AreTrueAsync(
        async () => await node.TalkAsync("CONSISTENCY one\nDEL nothing\n") == "OK\n0\n", () => node.Output);

    private static Task UntilLockedAsync(NodeUnderTest node) => Eventually.AreTrueAsync(
        async () => (await node.TalkAsync(Lock)).Split('\n') is ["OK", var token, ""]
            && (token == "(nil)" || token.All(char.IsAsciiDigit)),
        () => node.Output);

    private Task<NodeUnderTest> StartWithoutWaitingAsync(int number, string? dataFolder = null, params string[] more) =>
        StartAsync(number, dataFolder, ["--set", "kv.cluster.wait-for-majority=off", .. more]);

    private Task<NodeUnderTest> StartAsync(int number, string? dataFolder = null, params string[] more) =>
        NodeUnderTest.UntilListeningAsync(
            NodeUnderTest.Launch($"n{number}", gatewayPort: 0, _seeds[number - 1], _seeds, dataFolder, more));
}
