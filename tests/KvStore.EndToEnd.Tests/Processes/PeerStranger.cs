using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using KvStore.Core;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Versioning;
using KvStore.Protocol.Peer;

namespace KvStore.EndToEnd.Tests.Processes;

/// <summary>
/// A program that is no member, and speaks version 4 of the protocol between nodes. It shares no code with the
/// transport, so it also pins the wire format.
/// </summary>
internal sealed class PeerStranger : IDisposable
{
    private const byte Hello = 1, Accept = 2, Message = 4, Challenge = 7, Proof = 8;
    private const byte Data = 0, Control = 1, Outside = 2;
    private const int BytesSerializer = 4, PeerSerializer = 6100;
    private const string Store = "/user/node/store", Mediator = "/system/distributedPubSubMediator";
    private const string Topic = "kv.mutations";

    private static readonly byte[] Greeting = [.. "KVSA"u8, 4];

    // Reserves the address that the stranger gives as its own, since the node may dial it. It does not listen.
    private readonly Socket _own = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private readonly int _nodePort;
    private readonly IncarnationId _origin;
    private int _uid;

    /// <summary>Calls <paramref name="node"/>, and writes as <paramref name="origin"/>, a registered replica.</summary>
    public PeerStranger(NodeUnderTest node, IncarnationId origin)
    {
        (_nodePort, _origin) = (PortOf(node), origin);
        _own.Bind(new IPEndPoint(IPAddress.Loopback, 0));
    }

    private int OwnPort => ((IPEndPoint)_own.LocalEndPoint!).Port;

    public static int PortOf(NodeUnderTest node) => IPEndPoint.Parse(node.Remoting).Port;

    /// <summary>Whether that is nothing, or a random number that only a node of the cluster could answer.</summary>
    public static bool SaysNothing(byte[] heard) =>
        heard.Length == 0 || (heard.Length == 4 + 1 + Greeting.Length + 32 && heard[4] == Challenge);

    /// <summary>Byte streams that are not the protocol, or break its rules.</summary>
    public IEnumerable<(string What, byte[] Bytes)> Garbage(int memberPort)
    {
        yield return ("speaks HTTP", Encoding.ASCII.GetBytes("GET / HTTP/1.1\r\nHost: x\r\n\r\n"));
        yield return ("speaks TLS", [0x16, 3, 1, 0, 5, 1, 0, 0, 1, 0]);
        yield return ("announces two gigabytes", [0xFF, 0xFF, 0xFF, 0x7F, Hello]);
        yield return ("sends an empty frame", new byte[4]);
        yield return ("sends a frame of no kind", Frame(99, [1, 2, 3]));
        yield return ("answers what no node asked", Frame(Accept, [.. Greeting, .. Address(OwnPort), 0, 0, 0, 0]));
        yield return ("says hello for another cluster", Greet(OwnPort, system: "other"));
        yield return ("says hello in the name of a member", Greet(memberPort));
        yield return ("says hello in the name of this node", Greet(_nodePort));
        yield return ("opens a data connection alone", [.. Greet(OwnPort, Data), .. Sealed(Write(OwnPort))]);
        yield return ("sends garbage from outside", [.. Greet(OwnPort, Outside), .. Sealed([1, 3, 0xFF, 0xFF])]);
        yield return ("writes without associating", [.. Greet(OwnPort), .. Sealed(Write(memberPort))]);
        yield return ("associates as a member", [.. Greet(OwnPort), .. Associate(memberPort)]);
        yield return ("sends a PDU that is none", [.. Greet(OwnPort), .. Associate(OwnPort), .. Sealed([0xFF])]);
        yield return ("guesses a proof", [
            .. Greet(OwnPort), .. Frame(Challenge, [.. Greeting, .. new byte[32]]),
            .. Frame(Proof, [.. Greeting, .. new byte[32]]), .. Associate(OwnPort), .. Sealed(Write(memberPort)),
        ]);
    }

    /// <summary>Well-formed PDUs that would do harm if they were obeyed, in groups for one association each.</summary>
    public IEnumerable<(string What, byte[][] Pdus)> Attacks()
    {
        byte[][] poisons =
        [
            AkkaPdus.PoisonPill, AkkaPdus.Kill, AkkaPdus.Restart, AkkaPdus.SystemMessage("Terminate"),
            AkkaPdus.SystemMessage("Suspend"),
        ];
        string[] actors =
        [
            Store, "/user/node", "/user", Mediator, $"{Mediator}/{Topic}", "/system/cluster/core/daemon",
            "/system/cluster", "/system",
        ];
        foreach (var actor in actors)
            yield return ($"poisons {actor}", [.. poisons.SelectMany(poison => ByPathAndSelection(actor, poison))]);
        yield return ("publishes poison", [.. poisons.Select(poison => To(Mediator, AkkaPdus.Publish(Topic, poison)))]);
        yield return ("writes a key", [
            .. ByPathAndSelection(Store, Mutation()), To($"{Mediator}/{Topic}", Mutation()),
            To(Mediator, AkkaPdus.Publish(Topic, Mutation())),
        ]);
    }

    /// <summary>The PDU that sets the key <c>hacked</c>, as from the store of the node at that port.</summary>
    public byte[] Write(int senderPort) =>
        AkkaPdus.Envelope(PathAt(_nodePort, $"{Mediator}/{Topic}"), PathAt(senderPort, Store), Mutation());

    /// <summary>An association with those PDUs, as the bytes of a caller that waits for no answer.</summary>
    public byte[] Blindly(byte[][] pdus) => [.. Greet(OwnPort), .. Associate(OwnPort), .. pdus.SelectMany(Sealed)];

    /// <summary>Sends that, and returns all that comes until the node closes the connection.</summary>
    public async Task<byte[]> TryAsync(byte[] bytes)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, _nodePort);
        using var heard = new MemoryStream();
        try
        {
            var stream = client.GetStream();
            await stream.WriteAsync(bytes);
            client.Client.Shutdown(SocketShutdown.Send);
            await stream.CopyToAsync(heard).WaitAsync(ProductProcess.Patience);
        }
        catch (Exception error) when (error is IOException or SocketException)
        {
            // Closed while there was more to read.
        }
        return heard.ToArray();
    }

    /// <summary>Passes the handshake, and returns when Akka has dispatched the PDUs.</summary>
    /// <exception cref="IOException">The node has closed the connection before that.</exception>
    public async Task DeliverAsync(byte[][] pdus, string? secret = null)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, _nodePort);
        var stream = client.GetStream();
        var hello = Greet(OwnPort);
        await stream.WriteAsync(hello);
        if (secret is not null)
            await ProveAsync(stream, hello, secret);
        (await ReadFrameAsync(stream))[4].ShouldBe(Accept);
        // Akka dispatches in order, and acknowledges a message that has a sequence number.
        var last = AkkaPdus.Envelope(
            PathAt(_nodePort, "/deadLetters"), PathAt(OwnPort, Store), AkkaPdus.Payload(BytesSerializer, "", [0]), 0);
        await stream.WriteAsync((byte[])[.. Associate(OwnPort), .. pdus.SelectMany(Sealed), .. Sealed(last)]);
        using var patience = new CancellationTokenSource(ProductProcess.Patience);
        while (!AkkaPdus.IsAcknowledgement((await ReadFrameAsync(stream)).AsSpan(5)))
            patience.Token.ThrowIfCancellationRequested();
    }

    public void Dispose() => _own.Dispose();

    private static async Task ProveAsync(Stream stream, byte[] hello, string secret)
    {
        var theirs = await ReadFrameAsync(stream);
        var ours = Frame(Challenge, [.. Greeting, .. RandomNumberGenerator.GetBytes(32)]);
        byte[] said = [.. "kvstore peer handshake 1: caller\0"u8, .. hello, .. theirs, .. ours];
        var proof = HMACSHA256.HashData(Encoding.UTF8.GetBytes(secret), said);
        await stream.WriteAsync((byte[])[.. ours, .. Frame(Proof, [.. Greeting, .. proof])]);
    }

    private static async Task<byte[]> ReadFrameAsync(Stream stream)
    {
        using var patience = new CancellationTokenSource(ProductProcess.Patience);
        var frame = new byte[4];
        await stream.ReadExactlyAsync(frame, patience.Token);
        Array.Resize(ref frame, 4 + BitConverter.ToInt32(frame));
        await stream.ReadExactlyAsync(frame.AsMemory(4), patience.Token);
        return frame;
    }

    private byte[] Greet(int port, byte channel = Control, string system = "kvstore") => Frame(
        Hello,
        [.. Greeting, channel, .. Address(port, system), .. BitConverter.GetBytes(++_uid), .. Address(_nodePort)]);

    // With a new uid each time, Akka counts sequence numbers from 0 again.
    private byte[] Associate(int port) => Sealed(AkkaPdus.Associate("kvstore", "127.0.0.1", port, ++_uid));

    private byte[][] ByPathAndSelection(string actor, byte[] payload) =>
        [To(actor, payload), To("/", AkkaPdus.Selection(actor, payload))];

    private byte[] To(string actor, byte[] payload) =>
        AkkaPdus.Envelope(PathAt(_nodePort, actor), PathAt(OwnPort, Store), payload);

    private static string PathAt(int port, string actor) => $"akka.tcp://kvstore@127.0.0.1:{port}{actor}";

    private byte[] Mutation()
    {
        var buffer = new byte[200];
        var clock = (ulong)DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() << HybridClock.CounterBits;
        var record = new EntryRecord(RecordKind.Value, new(clock, _origin), default, 0, "hacked"u8, "yes"u8);
        var mutations = new Mutations(_origin, First: 100, Count: 1, buffer.AsMemory(0, record.Write(buffer, _origin)));
        return AkkaPdus.Payload(PeerSerializer, PeerCodec.Manifest(mutations), PeerCodec.Encode(mutations));
    }

    private static byte[] Sealed(byte[] content)
    {
        var crc = content.Prepend(Message).Aggregate(uint.MaxValue, System.Numerics.BitOperations.Crc32C);
        return Frame(Message, [.. content, .. BitConverter.GetBytes(~crc)]);
    }

    private static byte[] Frame(byte kind, byte[] body) => [.. BitConverter.GetBytes(body.Length + 1), kind, .. body];

    private static byte[] Address(int port, string system = "kvstore") =>
        [.. Text("akka.tcp"), .. Text(system), .. Text("127.0.0.1"), .. BitConverter.GetBytes((ushort)port)];

    private static byte[] Text(string text) =>
        [.. BitConverter.GetBytes((ushort)Encoding.UTF8.GetByteCount(text)), .. Encoding.UTF8.GetBytes(text)];
}
