using System.Runtime.CompilerServices;

namespace KvStore.Node.Tests;

/// <summary>A node on a flapping network rejoins again and again, each time with a new actor system.</summary>
public sealed class EndedMembershipTests : NodeSpec
{
    [Fact]
    public async Task The_actor_system_of_a_membership_that_has_ended_is_freed()
    {
        await using var a = await StartNodeAsync("kv.node.name = a");
        await using var b = await StartNodeAsync("kv.node.name = b", join: a);
        await AwaitConditionAsync(async () => await a.TalkAsync("SET k v\n") == "OK\n");
        await AwaitConditionAsync(async () => await b.TalkAsync("GET k\n") == "v\n");

        var ended = Down(a.Node, b.Node);

        await AwaitConditionAsync(() =>
        {
            GC.Collect();
            GC.WaitForPendingFinalizers();
            return Task.FromResult(!ended.IsAlive);
        });
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference Down(StoreNode by, StoreNode victim)
    {
        var system = new WeakReference(victim.Cluster.System);
        by.Cluster.Down(victim.Cluster.SelfAddress);
        return system;
    }
}
