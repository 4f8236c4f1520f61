using KvStore.Client;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Partitions;

/// <summary>A peer that is stopped with SIGSTOP keeps its connections, and reads nothing.</summary>
[Trait("Category", "Slow")]
public sealed class StalledPeerTests
{
    private const int ValueBytes = 100_000;

    /// <summary>Twice the heap.</summary>
    private const int WritesPerPhase = 5000;

    private static readonly string[] NoDowning = ["--set", "akka.cluster.split-brain-resolver.stable-after=10m"];

    [LinuxFact]
    public async Task Writes_for_a_stalled_peer_take_bounded_memory_and_reach_it_when_it_resumes()
    {
        await using var writer = await NodeUnderTest.StartByAsync(
            [
                "env", "DOTNET_GCHeapHardLimit=0x10000000", "AKKA__CLUSTER__SPLIT_BRAIN_RESOLVER__STABLE_AFTER=10m",
                "KV__CONSISTENCY__WITHOUT_MAJORITY=serve", "KV__CONSISTENCY__WAIT_FOR_COPY=off",
            ],
            "n1");
        await using var stalled = await NodeUnderTest.StartAsync("n2", seeds: [writer.Remoting], more: NoDowning);
        await stalled.WaitUntilReadyAsync(members: 2);
        await writer.WaitUntilWritableAsync();
        await WaitUntilSubscribedAsync(writer, stalled);
        await using var client = new KvClient($"127.0.0.1:{writer.GatewayPort}");

        // First the transport's queue fills. Once that connection has timed out, Akka's writer waits for the next.
        stalled.Freeze();
        await OverwriteAsync(client, 'a');
        await writer.WaitForLineAsync(static line => line.Contains("no answer in time", StringComparison.Ordinal));
        await OverwriteAsync(client, 'b');
        stalled.Thaw();

        long.Parse((await writer.InfoAsync())["remoting_dropped"]).ShouldBePositive();
        writer.Output.ShouldNotContain("OutOfMemory");
        await writer.WaitUntilReadyAsync(members: 2);
        await writer.ShouldBeIdenticalAsync(nodes: 2);
        (await stalled.AskAsync("GETRANGE large 0 3")).ShouldBe("bbbb");
    }

    [LinuxFact]
    public async Task A_node_that_was_paused_marks_no_healthy_peer_unreachable()
    {
        // The other notices the pause only when it has lasted twice as long as the paused node would tolerate.
        await using var healthy = await NodeUnderTest.StartAsync(
            "n1", more: [.. NoDowning, "--set", "akka.cluster.failure-detector.acceptable-heartbeat-pause=8s"]);
        await using var paused = await NodeUnderTest.StartAsync("n2", seeds: [healthy.Remoting], more: NoDowning);
        await paused.WaitUntilReadyAsync(members: 2);
        await healthy.WaitUntilReadyAsync(members: 2);

        paused.Freeze();
        await healthy.WaitUntilReadyAsync(members: 1);
        paused.Thaw();
        await healthy.WaitUntilReadyAsync(members: 2);
        await paused.WaitUntilReadyAsync(members: 2);

        var accusations = $"{healthy.Output}\n{paused.Output}".Split('\n')
            .Where(static line => line.Contains("member unreachable", StringComparison.Ordinal));
        accusations.ShouldNotBeEmpty();
        accusations.ShouldAllBe(line => line.Contains(paused.Remoting, StringComparison.Ordinal));
    }

    // A subscription spreads by gossip after the join. Until then nothing is published to the peer, which gets its
    // writes by asking for them.
    private static Task WaitUntilSubscribedAsync(NodeUnderTest writer, NodeUnderTest peer) => Eventually.AreTrueAsync(
        async () =>
        {
            var requested = (await peer.InfoAsync())["refills_requested"];
            return await writer.AskAllAsync(["SET probe 1", "WAIT 1 0"]) is [_, "1"]
                && (await peer.InfoAsync())["refills_requested"] == requested;
        },
        () => $"{peer.Name} gets no published writes:\n{peer.Output}");

    private static async Task OverwriteAsync(KvClient client, char filler)
    {
        var value = new string(filler, ValueBytes);
        for (var i = 0; i < WritesPerPhase; i++)
            await client.SetAsync("large", value);
    }
}
