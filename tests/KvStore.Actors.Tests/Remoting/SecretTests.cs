using System.Net.Sockets;
using KvStore.Actors.Remoting;

namespace KvStore.Actors.Tests.Remoting;

/// <summary>Nodes that know one secret, and one that does not.</summary>
public sealed class SecretTests : TcpTransportFixture
{
    private static ClusterSecret Ours { get; } = new(new string('o', ClusterSecret.MinCharacters));
    private static ClusterSecret Theirs { get; } = new(new string('t', ClusterSecret.MinCharacters));

    [Fact]
    public async Task Nodes_that_know_the_secret_talk()
    {
        var (a, _) = Start(static s => s with { Secret = Ours });
        var (b, heard) = Start(static s => s with { Secret = Ours });
        Say(a, b);
        (await heard.NextFrameAsync()).Payload.ShouldBe("hello"u8.ToArray());
    }

    [Fact]
    public async Task A_node_with_another_secret_is_not_let_in_and_neither_end_says_what_it_is()
    {
        var (a, calls) = Start(static s => s with { Secret = Theirs });
        var (b, refusals) = Start(static s => s with { Secret = Ours });
        Say(a, b);
        (await refusals.NextEventAsync("failed in")).ShouldContain("the caller has a different secret (127.0.0.1:");
        (await calls.NextEventAsync("failed out")).ShouldContain("the cluster secrets differ");
        b.Counters.FramesIn.ShouldBe(0);
        b.Counters.Refused.ShouldBeGreaterThan(0);
    }

    [Fact]
    public async Task A_node_without_the_secret_learns_that_it_needs_one()
    {
        var (a, calls) = Start();
        var (b, refusals) = Start(static s => s with { Secret = Ours });
        Say(a, b);
        (await calls.NextEventAsync("failed out")).ShouldContain("requires a cluster secret");
        (await refusals.NextEventAsync("failed in")).ShouldContain("does not know the cluster's secret");
    }

    [Fact]
    public async Task A_node_believes_nobody_who_does_not_ask_for_the_secret()
    {
        var (a, calls) = Start(static s => s with { Secret = Ours });
        var (b, heard) = Start();
        Say(a, b);
        (await calls.NextEventAsync("failed out")).ShouldContain("has a cluster secret, but the peer has none");
        a.Counters.FramesOut.ShouldBe(0);
        heard.Peers.ShouldAllBe(peer => peer == a.Self);
    }

    [Fact]
    public async Task What_was_overheard_opens_no_second_connection()
    {
        var (b, refusals) = Start(static s => s with { Secret = Ours });
        var hello = Handshake.Write(new Hello(Channel.Data, Stranger, b.Self.Address));
        byte[] overheard;
        using (var member = Dial(b))
        {
            await member.SendAsync(hello);
            overheard = Prove(Ours, HandshakeEnd.Caller, hello, await ReceiveFrameAsync(member));
            await member.SendAsync(overheard);
            Handshake.ReadReply(await ReceiveFrameAsync(member)).Accepted.ShouldBe(b.Self);
        }
        using var thief = Dial(b);
        await thief.SendAsync(hello);
        await ReceiveFrameAsync(thief);
        await thief.SendAsync(overheard);
        await refusals.NextEventAsync("the caller has a different secret");
        (await ClosedAsync(thief)).ShouldBeTrue();
    }

    [Fact]
    public async Task A_listener_that_does_not_know_the_secret_can_not_send_the_callers_proof_back()
    {
        var (a, calls) = Start(static s => s with { Secret = Ours });
        using var impostor = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        impostor.Bind(new System.Net.IPEndPoint(System.Net.IPAddress.Loopback, 0));
        impostor.Listen();
        var port = ((System.Net.IPEndPoint)impostor.LocalEndPoint!).Port;
        var address = new Address("akka.tcp", "kv", "127.0.0.1", port);
        a.Associate(address).Write(Channel.Data, "/user/store", null, 1, "", "hello"u8);
        using var caller = await impostor.AcceptAsync().WaitAsync(Patience);
        await ReceiveFrameAsync(caller);
        await caller.SendAsync(Handshake.WriteChallenge());
        var reader = new FrameReader(Frames.MaxHandshakeBytes);
        var proof = await NextFrameAsync(caller, reader, FrameKind.Proof);
        await caller.SendAsync(Handshake.WriteAccept(new PeerIdentity(address, 1)));
        await caller.SendAsync(Handshake.WriteProof(Handshake.ReadProof(proof)));
        (await calls.NextEventAsync("failed out")).ShouldContain("the listener has a different secret");
        a.Counters.FramesOut.ShouldBe(0);
    }

    [Fact]
    public void A_short_secret_is_refused_and_not_repeated()
    {
        var error = Should.Throw<ConfigurationException>(static () => new ClusterSecret("hunter2"));
        error.Message.ShouldContain("at least 32");
        error.Message.ShouldNotContain("hunter2");
    }

    private static PeerIdentity Stranger { get; } = new(new Address("akka.tcp", "kv", "h", 1), 5);

    private static void Say(TcpTransport from, TcpTransport to) =>
        from.Associate(to.Self.Address).Write(Channel.Data, "/user/store", null, 1, "", "hello"u8);

    // A challenge of the caller's own, and its proof, as a node writes them.
    private static byte[] Prove(ClusterSecret secret, HandshakeEnd end, byte[] hello, byte[] challenge)
    {
        var own = Handshake.WriteChallenge();
        byte[] said = [.. hello, .. BitConverter.GetBytes(challenge.Length), .. challenge, .. own];
        return [.. own, .. Handshake.WriteProof(secret.Prove(end, said))];
    }

    private static async Task<byte[]> NextFrameAsync(Socket socket, FrameReader reader, FrameKind kind)
    {
        while (true)
        {
            if (reader.TryRead(out var frame))
            {
                if (frame[0] == (byte)kind)
                    return frame.ToArray();
                continue;
            }
            reader.Received(await socket.ReceiveAsync(reader.Room()).AsTask().WaitAsync(Patience));
        }
    }
}
