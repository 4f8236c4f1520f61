using System.Text;

namespace KvStore.Node.Tests.Store;

public sealed class SlowedClientTests : NodeSpec
{
    // The only peer stands still, so no reply could get its copy.
    private const string Named = "akka.cluster.failure-detector.acceptable-heartbeat-pause = 60s, "
        + "kv.consistency.wait-for-copy = off, kv.node.name = ";

    [Theory]
    [InlineData("PUBLISH", "messages", "message window", ":0\r\n")]
    [InlineData("SET", "writes", "write window", "+OK\r\n")]
    public async Task A_heavy_client_waits_for_a_slow_peer_and_is_named_while_a_light_one_goes_on(
        string command, string reason, string window, string reply)
    {
        var (clock, peerClock) = (new HeldClock(), new HeldClock());
        await using var here = await StartNodeAsync(Named + "here", time: clock);
        await using var there = await StartNodeAsync(Named + "there", join: here, time: peerClock);
        await AwaitAssertAsync(() => here.Node.Endpoints.Status!.Members.Count(m => m.Health == "healthy").ShouldBe(2));
        await AwaitVotersAsync(here, there);
        using var heavy = await here.ConnectAsync();
        await heavy.GetStream().WriteAsync("CLIENT SETNAME a,b=<c>\r\n"u8.ToArray());
        await NodeFixture.ReadAsync(heavy, "+OK\r\n".Length);
        // This node's patience never ends, and the peer does not finish its next turn.
        clock.Stop();
        peerClock.Block(isBlocked: true);
        try
        {
            (await here.TalkAsync(Request(command, 5_000_000))).ShouldBe(reply);
            await heavy.GetStream().WriteAsync(Encoding.ASCII.GetBytes(Request(command, 50_000)));

            await AwaitAssertAsync(async () => (await here.TalkAsync("INFO clients\n")).ShouldContain(
                $"clients_slowed:1\nslowed_by_{reason}:clients=1,awaits=there,first=a%2Cb%3D%3Cc%3E@127.0.0.1:"));
            // Outside a transaction, it would ask the peer too.
            (await here.TalkAsync("MULTI\nCLIENT LIST\nEXEC\n")).ShouldMatch($"name=a,b=<c> .* slowed={reason}\n");
            (await here.TalkAsync("INFO doctor\n")).ShouldContain($"slowed by the {window}, which awaits there: a%2C");
            (await here.TalkAsync(Request(command, 10))).ShouldBe(reply);
        }
        finally
        {
            peerClock.Block(isBlocked: false);
            clock.Resume();
        }

        (await NodeFixture.ReadAsync(heavy, reply.Length)).ShouldBe(reply);
        (await here.TalkAsync("CLIENT LIST\n")).ShouldNotContain("slowed");
    }

    private static string Request(string command, int bytes) =>
        $"*3\r\n${command.Length}\r\n{command}\r\n$1\r\nk\r\n${bytes}\r\n{new string('v', bytes)}\r\n";
}
