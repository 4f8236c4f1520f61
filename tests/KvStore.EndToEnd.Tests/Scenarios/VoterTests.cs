using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Scenarios;

public sealed class VoterTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_quorum_survives_a_kill_just_after_a_fourth_voter_has_joined()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(3, "--set", "kv.consistency.voters=3");
        foreach (var node in cluster.Nodes)
            await UntilAsync(node, "KVDATA VOTERS\nKVDATA VOTERS PENDING\n", "n1\nn2\nn3\n\n(nil)\n");
        await UntilAsync(cluster.Nodes[0], "CONSISTENCY quorum\nSET k 1\n", "OK\nOK\n");

        var fourth = await cluster.AddAsync();
        await UntilAsync(fourth, "KVDATA VOTERS\n", "n1\nn2\nn3\nn4\n\n");
        await cluster.Nodes[2].KillAsync();

        foreach (var node in cluster.Nodes.Where(static n => n.Name != "n3"))
        {
            // Only an error may be waited out: the first value must be the right one.
            var replies = await UntilAsync(
                node,
                "CONSISTENCY linearizable\nGET k\n",
                static replies => !replies.StartsWith("OK\nERR ", StringComparison.Ordinal));
            replies.ShouldBe("OK\n1\n");
        }
    }

    private static Task<string> UntilAsync(NodeUnderTest node, string requests, string expected) =>
        UntilAsync(node, requests, replies => replies == expected);

    private static async Task<string> UntilAsync(NodeUnderTest node, string requests, Func<string, bool> isAwaited)
    {
        var replies = "";
        await Eventually.AreTrueAsync(
            async () => isAwaited(replies = await node.TalkAsync(requests)),
            () => $"{node.Name} answers {replies}\n{node.Output}",
            interval: TimeSpan.FromMilliseconds(5));
        return replies;
    }
}
