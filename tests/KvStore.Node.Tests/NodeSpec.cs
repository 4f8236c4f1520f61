using KvStore.Core;
using KvStore.Core.Log;

namespace KvStore.Node.Tests;

/// <summary>
/// The base of specs that start nodes or actors. A node brings its own actor systems; the TestKit's hosts the probes.
/// </summary>
public abstract class NodeSpec() : TestKit(NodeFixture.TestKitSettings), INoImplicitSender
{
    private static readonly TimeSpan StartInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Starts a node that joins another or is a cluster of its own, and waits until it serves.</summary>
    /// <param name="overrides">HOCON.</param>
    /// <param name="join">The other one.</param>
    /// <param name="disk">The data folder, which the overrides name too, and its replica. The node owns it.</param>
    /// <param name="time">The clock.</param>
    private protected async Task<NodeFixture> StartNodeAsync(
        string overrides = "",
        NodeFixture? join = null,
        (IDisk Disk, ReplicaId Replica)? disk = null,
        TimeProvider? time = null)
    {
        var node = await NodeFixture.StartAsync(overrides, join, disk, time ?? TimeProvider.System);
        await AwaitAssertAsync(
            async () => (await node.TalkAsync("PING\n")).ShouldBe("PONG\n"), interval: StartInterval);
        return node;
    }

    /// <summary>Waits until a node that has joined votes, and the leader has a term with it.</summary>
    private protected async Task AwaitVotersAsync(NodeFixture leader, NodeFixture joined)
    {
        await AwaitAssertAsync(() => joined.Node.Endpoints.Status!.AreVotersSettled.ShouldBeTrue());
        await AwaitReplyAsync(leader, "CONSISTENCY all\nDEL nothing\n", "OK\n0\n");
    }

    /// <summary>Sends the request on new connections until the node gives that reply.</summary>
    private protected Task AwaitReplyAsync(NodeFixture node, string request, string reply) =>
        AwaitAssertAsync(async () => (await node.TalkAsync(request)).ShouldBe(reply));

    /// <summary>Sends the request on new connections until the node's reply contains that text.</summary>
    private protected Task AwaitReplyContainingAsync(NodeFixture node, string request, string text) =>
        AwaitAssertAsync(async () => (await node.TalkAsync(request)).ShouldContain(text, Case.Sensitive));

    /// <summary>Waits until the node has that many clients, including the one that asks.</summary>
    private protected Task AwaitClientCountAsync(NodeFixture node, int count) =>
        AwaitAssertAsync(async () => (await node.ClientCountAsync()).ShouldBe(count));

    /// <summary>A probe that gets the node's warnings which contain that text.</summary>
    private protected TestProbe WatchWarnings(NodeFixture node, string containing)
    {
        var probe = CreateTestProbe();
        probe.IgnoreMessages(message => !$"{((Warning)message).Message}".Contains(containing));
        node.Node.System.EventStream.Subscribe(probe.Ref, typeof(Warning));
        return probe;
    }
}
