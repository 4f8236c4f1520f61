using System.Security.Cryptography;

namespace KvStore.Engine.Wire;

/// <summary>
/// The first frame on a connection: the node that calls, the channel, and the address that it believes to have reached.
/// </summary>
internal sealed record Hello(Channel Channel, PeerIdentity Sender, Address Target);

/// <summary>The answer: who is here, or why the connection will be closed.</summary>
internal sealed record HandshakeReply(PeerIdentity? Accepted, string? Refusal);

/// <summary>Reads and writes the frames of the handshake; <see cref="Frames"/> has their layout.</summary>
internal static class Handshake
{
    /// <summary>So many that no two connections of a cluster's life have the same.</summary>
    private const int ChallengeBytes = 32;

    public static byte[] Write(Hello hello) => Frame(FrameKind.Hello, writer =>
    {
        writer.Byte((byte)hello.Channel);
        AddressCodec.Write(writer, hello.Sender.Address);
        writer.Int32(hello.Sender.Uid);
        AddressCodec.Write(writer, hello.Target);
    });

    public static byte[] WriteAccept(PeerIdentity self) => Frame(FrameKind.Accept, writer =>
    {
        AddressCodec.Write(writer, self.Address);
        writer.Int32(self.Uid);
    });

    public static byte[] WriteRefuse(string reason) =>
        Frame(
            FrameKind.Refuse,
            writer =>
                writer.Text(
                    reason.Length > Frames.MaxReasonBytes / 4 ? reason[..(Frames.MaxReasonBytes / 4)] : reason,
                    Frames.MaxReasonBytes,
                    "reason"));

    /// <summary>Asks for a proof on this connection: a random number that none other has.</summary>
    public static byte[] WriteChallenge(byte[]? salt = null) => Frame(FrameKind.Challenge, writer =>
    {
        writer.Rest(RandomNumberGenerator.GetBytes(ChallengeBytes));
        writer.Rest(salt);
    });

    public static byte[] WriteProof(byte[] proof) => Frame(FrameKind.Proof, writer => writer.Rest(proof));

    public static void ReadChallenge(ReadOnlySpan<byte> frame) => Read(frame, FrameKind.Challenge, ChallengeBytes);

    /// <summary>Returns the salt if the listener asks for the password, and null if it asks for the secret.</summary>
    public static byte[]? ReadListenersChallenge(ReadOnlySpan<byte> frame)
    {
        const int saltedBytes = ChallengeBytes + PeerPassword.SaltBytes;
        if (frame.Length > saltedBytes)
            return Read(frame, FrameKind.Challenge, saltedBytes)[ChallengeBytes..].ToArray();
        ReadChallenge(frame);
        return null;
    }

    public static byte[] ReadProof(ReadOnlySpan<byte> frame) =>
        Read(frame, FrameKind.Proof, ClusterSecret.ProofBytes).ToArray();

    public static Hello ReadHello(ReadOnlySpan<byte> frame)
    {
        var reader = ByteReader.OfSpan(frame, "handshake");
        Expect(ref reader, FrameKind.Hello);
        var channel = (Channel)reader.Byte();
        if (channel > Frames.LastChannel)
            throw new FormatException($"{(byte)channel} is no channel.");
        var address = AddressCodec.Read(ref reader);
        var uid = reader.Int32();
        var target = AddressCodec.Read(ref reader);
        reader.End();
        return new Hello(channel, new PeerIdentity(address, uid), target);
    }

    public static HandshakeReply ReadReply(ReadOnlySpan<byte> frame)
    {
        var reader = ByteReader.OfSpan(frame, "handshake");
        if (frame.Length > 0 && frame[0] == (byte)FrameKind.Refuse)
        {
            // The version is not judged here: a refusal for the version is just what another version would send.
            reader.Byte();
            ExpectMagic(ref reader);
            reader.Byte();
            return new HandshakeReply(Accepted: null, reader.Text(Frames.MaxReasonBytes));
        }
        Expect(ref reader, FrameKind.Accept);
        var address = AddressCodec.Read(ref reader);
        var uid = reader.Int32();
        reader.End();
        return new HandshakeReply(new PeerIdentity(address, uid), Refusal: null);
    }

    /// <summary>Why a caller is not let in; null where it is.</summary>
    public static string? Judge(Hello hello, PeerIdentity self)
    {
        if (hello.Sender.Address.System != self.Address.System)
            return $"this is the actor system '{self.Address.System}', not '{hello.Sender.Address.System}'";
        if (hello.Sender.Address.Protocol != self.Address.Protocol)
            return $"this node speaks '{self.Address.Protocol}', not '{hello.Sender.Address.Protocol}'";
        if (hello.Target != self.Address)
            return $"this is {self.Address}, not {hello.Target}";
        if (hello.Sender.Address == self.Address)
            return $"{self.Address} is this node's own address";
        return null;
    }

    private static ReadOnlySpan<byte> Read(ReadOnlySpan<byte> frame, FrameKind kind, int bytes)
    {
        var reader = ByteReader.OfSpan(frame, "handshake");
        Expect(ref reader, kind);
        var body = reader.Take(bytes);
        reader.End();
        return body;
    }

    private static void Expect(ref ByteReader reader, FrameKind kind)
    {
        var found = reader.Byte();
        if (found != (byte)kind)
            throw new FormatException($"A frame of the kind {found} where {kind} was due.");
        ExpectMagic(ref reader);
        var version = reader.Byte();
        if (version != Frames.ProtocolVersion)
            throw new ProtocolVersionException(
                $"the peer uses protocol version {version}, but this node uses {Frames.ProtocolVersion}");
    }

    private static void ExpectMagic(ref ByteReader reader)
    {
        if (!reader.Take(Frames.Magic.Length).SequenceEqual(Frames.Magic))
            throw new FormatException("The connection does not use the KvStore peer protocol.");
    }

    private static byte[] Frame(FrameKind kind, Action<ByteWriter> body)
    {
        var writer = new ByteWriter(capacity: 0);
        writer.Byte((byte)kind);
        writer.Rest(Frames.Magic);
        writer.Byte(Frames.ProtocolVersion);
        body(writer);
        var framed = new byte[Frames.LengthBytes + writer.Length];
        System.Buffers.Binary.BinaryPrimitives.WriteUInt32LittleEndian(framed, (uint)writer.Length);
        writer.Bytes.CopyTo(framed.AsSpan(Frames.LengthBytes));
        return framed;
    }
}

/// <summary>The peer is one of ours, but of another version. Unlike garbage, it gets an answer.</summary>
internal sealed class ProtocolVersionException : Exception
{
    public ProtocolVersionException()
    {
    }

    public ProtocolVersionException(string message)
        : base(message)
    {
    }

    public ProtocolVersionException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}
