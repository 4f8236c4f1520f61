using KvStore.Cli.Errors;
using KvStore.Core.Replication.Membership;

namespace KvStore.Cli.Tests.Backup;

public sealed class PurgeTests
{
    [Theory]
    [InlineData(ReplicaState.Away, ExitCode.ErrorReply, "purge again when it is back")]
    [InlineData(ReplicaState.Forgotten, ExitCode.Ok, "warning: node-2 was removed or forgotten")]
    public async Task Only_a_node_that_is_expected_back_fails_a_purge(ReplicaState state, int exitCode, string error)
    {
        using var node = new FakeNode("node-1", new(7));
        node.Replicas = [new("node-2", new(0xa1), new(9), state, Lag: 0, Synced: 0, AwayMs: 0)];
        var kv = new KvRun();

        (await kv.RunAsync("history", "--purge", "--yes", "--at", node.Port)).ShouldBe(exitCode, kv.Error);

        kv.Error.ShouldContain(error);
    }
}
