namespace KvStore.Node.Tests;

/// <summary>A leader that is about to stop, and waits for the workers of job queues.</summary>
public sealed class DrainingLeaderTests : NodeSpec
{
    [Fact]
    public async Task The_role_moves_while_its_clients_are_still_served()
    {
        await using var a = await StartNodeAsync("kv.node.name = a");
        await using var b = await StartNodeAsync("kv.node.name = b", join: a);
        await AwaitReplyContainingAsync(b, "INFO\n", "\nleader:a");

        a.Node.Endpoints.IsDraining = true;

        await AwaitReplyContainingAsync(a, "INFO\n", "\nleader:b");
        (await a.TalkAsync("INCR done\n")).ShouldBe("1\n");
    }
}
