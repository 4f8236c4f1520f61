using System.Net.Sockets;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.Engine.Tests.Transport;

public sealed class HandshakeTests
{
    private const string Ours = "secret = ours-0123456789abcdef0123456789abcdef";
    private const string Theirs = "secret = theirs-0123456789abcdef0123456789abcdef";

    [Theory]
    [InlineData("", "")]
    [InlineData(Ours, Ours)]
    [InlineData(Ours, $"{Ours}\naccepted-{Theirs}")]
    [InlineData($"{Ours}\naccepted-{Theirs}", $"{Theirs}\naccepted-{Ours}")]
    public async Task Nodes_that_accept_each_others_secret_exchange_messages(string caller, string listener)
    {
        await using var a = await TestNode.StartAsync(caller);
        await using var b = await TestNode.StartAsync(listener);
        a.Send(b, "there");
        (await b.ReceiveAsync()).ShouldBe("there");
        b.Send(a, "back");
        (await a.ReceiveAsync()).ShouldBe("back");
    }

    [Theory]
    [InlineData(Theirs, Ours, "the cluster secrets differ")]
    [InlineData($"{Theirs}-2", $"{Ours}\naccepted-{Theirs}", "the cluster secrets differ")]
    [InlineData("", Ours, "requires a cluster secret, but this node has none")]
    [InlineData(Ours, "", "has a cluster secret, but the peer has none")]
    public async Task Nodes_with_different_secrets_do_not_connect(string ofCaller, string ofListener, string reason)
    {
        await using var caller = new TestNode(ofCaller);
        await using var listener = await TestNode.StartAsync(ofListener);
        (await caller.RefusalByAsync(listener)).ShouldContain(reason);
        caller.Warnings.ShouldHaveSingleItem().ShouldContain(reason);
        caller.Counters.Refused.ShouldBe(1);
        listener.Counters.FramesIn.ShouldBe(0);
    }

    [Theory]
    [InlineData((byte)Channel.Control)]
    [InlineData((byte)Channel.Data)]
    [InlineData((byte)Channel.Outside)]
    public async Task A_caller_with_a_wrong_proof_gets_a_challenge_and_delivers_nothing(byte channel)
    {
        await using var node = await TestNode.StartAsync(Ours);
        var hello = new Hello((Channel)channel, new PeerIdentity(node.Address.WithPort(1), 1), node.Address);
        var heard = await ExchangeAsync(node, [
            .. Handshake.Write(hello), .. Handshake.WriteChallenge(), .. Handshake.WriteProof(new byte[32]),
            .. RawFrames.Message(AkkaPdus.Associate(TestNode.SystemName, "127.0.0.1", 1)),
        ]);
        RawFrames.Split(heard).ShouldHaveSingleItem()[0].ShouldBe((byte)FrameKind.Challenge);
        (await node.FirstWarningAsync()).ShouldContain("the caller has a different secret");
        node.Counters.FramesIn.ShouldBe(0);
    }

    [Theory]
    [InlineData("", 1)]
    [InlineData(Ours, 0)]
    public async Task A_caller_of_another_version_is_refused_with_both_versions(string secret, int replies)
    {
        const string reason =
            "the peer uses protocol version 3, but this node uses 4: stop all nodes, then start the same build on all";
        await using var node = new TestNode(secret);
        var hello = Handshake.Write(new Hello(Channel.Control, new(node.Address.WithPort(1), 1), node.Address));
        hello[Frames.LengthBytes + 1 + Frames.Magic.Length] = 3;
        var heard = RawFrames.Split(await ExchangeAsync(node, hello));
        heard.Select(static frame => Handshake.ReadReply(frame).Refusal).ShouldBe(Enumerable.Repeat(reason, replies));
        (await node.FirstWarningAsync()).ShouldEndWith(reason);
    }

    [Theory]
    [InlineData("", 1)]
    [InlineData("127.0.0.1", 0)]
    [InlineData("a/b", 1)]
    [InlineData("a:b", 1)]
    [InlineData("[a", 1)]
    [InlineData("a\nERROR forged", 1)]
    public async Task A_hello_with_a_malformed_address_is_refused_in_one_line(string host, int port)
    {
        await using var node = new TestNode();
        await using var caller = new TestNode();
        var claimed = node.Address.WithHost(host).WithPort(port);
        await Should.ThrowAsync<RefusedException>(caller.CallAsync(node, Channel.Outside, claimed));
        var line = await node.FirstWarningAsync();
        line.ShouldContain("is not a node's address");
        line.ShouldNotContain("\n");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_associate_from_another_address_than_the_hello_closes_the_connection(bool followsTrueOne)
    {
        await using var node = await TestNode.StartAsync();
        await using var caller = new TestNode();
        var call = await caller.CallAsync(node);
        // Protobuf merges a repeated field, and the last value wins.
        var honest = AkkaPdus.Associate(TestNode.SystemName, "127.0.0.1", caller.Address.Port!.Value);
        var forged = AkkaPdus.Associate(TestNode.SystemName, "127.0.0.1", node.Address.Port!.Value);
        await call.Stream.WriteAsync(RawFrames.Message(followsTrueOne ? [.. honest, .. forged] : forged));
        (await RawFrames.ReadToEndAsync(call.Stream)).ShouldBeEmpty();
        (await node.FirstWarningAsync()).ShouldContain("not an Associate from the address in the Hello");
        node.Counters.Malformed.ShouldBe(1);
    }

    [Fact]
    public async Task A_data_connection_needs_a_control_connection()
    {
        await using var node = await TestNode.StartAsync();
        await using var caller = new TestNode();
        await Should.ThrowAsync<IOException>(caller.CallAsync(node, Channel.Data));
        (await node.FirstWarningAsync()).ShouldContain("without a control connection");
    }

    [Fact]
    public async Task An_outside_connection_delivers_one_message_without_an_actor_system()
    {
        await using var node = new TestNode(Ours);
        await using var caller = new TestNode(Ours);
        var heard = new List<(Address, byte)>();
        node.Endpoint.OnOutside = (from, content) => heard.Add((from, content.Single()));
        var call = await caller.CallAsync(node, Channel.Outside);
        await call.Stream.WriteAsync((byte[])[.. RawFrames.Message([1]), .. RawFrames.Message([2])]);
        await RawFrames.ReadToEndAsync(call.Stream);
        heard.ShouldBe([(caller.Address, 1)]);
        node.Counters.Malformed.ShouldBe(1);
    }

    [Theory]
    [InlineData("system", "this is the actor system 'test', not 'other'")]
    [InlineData("target", ", not akka.tcp://test@127.0.0.1:2")]
    [InlineData("sender", "is this node's own address")]
    public async Task A_hello_that_is_not_from_a_peer_to_this_node_is_refused(string wrong, string reason)
    {
        await using var node = new TestNode();
        var (sender, target) = wrong switch
        {
            "system" => (node.Address.WithSystem("other"), node.Address),
            "target" => (node.Address.WithPort(1), node.Address.WithPort(2)),
            _ => (node.Address, node.Address),
        };
        var heard = await ExchangeAsync(node, Handshake.Write(new Hello(Channel.Control, new(sender, 1), target)));
        Handshake.ReadReply(RawFrames.Split(heard).ShouldHaveSingleItem()).Refusal!.ShouldEndWith(reason);
    }

    [Fact]
    public async Task The_bytes_of_a_successful_handshake_open_no_second_connection()
    {
        using var proxy = new TestProxy();
        await using var node = new TestNode($"{Ours}\n{proxy.Settings}");
        await using var caller = new TestNode(Ours);
        proxy.ForwardTo(node.Endpoint.BoundPort);
        await using var first = (await caller.CallAsync(node, Channel.Outside)).Stream;
        var overheard = proxy.Recorded.Single(static bytes => bytes[Frames.LengthBytes] == (byte)FrameKind.Hello);
        RawFrames.Split(overheard).Last()[0].ShouldBe((byte)FrameKind.Proof);

        var heard = await ExchangeAsync(node, overheard);

        RawFrames.Split(heard).ShouldHaveSingleItem()[0].ShouldBe((byte)FrameKind.Challenge);
    }

    [Fact]
    public void The_proof_of_a_caller_is_not_that_of_a_listener()
    {
        var secret = new ClusterSecret(new string('s', ClusterSecret.MinCharacters));
        var proof = secret.Prove(HandshakeEnd.Caller, "said"u8);
        secret.IsProof(HandshakeEnd.Caller, "said"u8, proof).ShouldBeTrue();
        secret.IsProof(HandshakeEnd.Listener, "said"u8, proof).ShouldBeFalse();
    }

    [Fact]
    public void A_short_secret_is_refused_and_not_repeated()
    {
        var error = Should.Throw<ConfigurationException>(static () => new ClusterSecret("hunter2"));
        error.Message.ShouldContain("at least 32");
        error.Message.ShouldNotContain("hunter2");
    }

    private static async Task<byte[]> ExchangeAsync(TestNode node, byte[] bytes)
    {
        using var client = new TcpClient();
        await client.ConnectAsync("127.0.0.1", node.Endpoint.BoundPort);
        await client.GetStream().WriteAsync(bytes);
        return await RawFrames.ReadToEndAsync(client.GetStream());
    }
}
