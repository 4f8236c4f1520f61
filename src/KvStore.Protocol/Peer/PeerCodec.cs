using KvStore.Core.Binary;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Versioning;

namespace KvStore.Protocol.Peer;

/// <summary>
/// The bytes of the messages between replicas: a byte with the version, and then the fields, little-endian. The
/// manifest, one letter, says which message it is.
/// </summary>
public static class PeerCodec
{
    /// <summary>
    /// What a message takes beside keys, values and names: what a frame must hold on top of the largest record.
    /// </summary>
    public const int OverheadBytes = 64 * 1024;

    /// <summary>
    /// The version byte of every message of protocol 20. Release 0.8.0 refuses one above the protocol that added the
    /// message, and sends any from this one on.
    /// </summary>
    private const byte FirstVersion = 14;

    private static readonly FormatTable<PeerMessage> Formats =
        new([
            .. MutationFormats.All, .. StatusFormats.All, .. SyncSessionFormats.All, .. QuorumFormats.All,
            .. LeaderFormats.All, .. ServiceFormats.All, .. GroupFormats.All, .. LinkFormats.All,
            .. RenewalFormats.All, .. PartFormats.All,
            .. DefinitionFormats.All, .. IndexFormats.All,
        ]);

    private static readonly string[] Manifests =
        [.. Enumerable.Range(0, byte.MaxValue + 1).Select(static key => ((char)key).ToString())];

    /// <summary>The letter that says which message it is.</summary>
    /// <exception cref="ArgumentException">No peer message.</exception>
    public static string Manifest(object message) => Manifests[Formats.Of(message).Key];

    /// <summary>Encodes a message.</summary>
    /// <exception cref="ArgumentException">No peer message.</exception>
    public static byte[] Encode(object message) => Write(message, omitted: default).ToArray();

    /// <summary>Encodes a message, except for some memory that it refers to.</summary>
    internal static ByteWriter Write(object message, ReadOnlyMemory<byte> omitted)
    {
        var (format, typed) = (Formats.Of(message), (PeerMessage)message);
        var to = new ByteWriter(sizeof(byte) + format.SizeOf(typed) - omitted.Length) { Omitted = omitted };
        to.Byte(VersionOf(typed));
        format.Write(to, typed);
        return to;
    }

    /// <summary>Whether a client waits for each such message, so that an envelope would cost too much.</summary>
    public static bool IsDirect(PeerMessage message) => message is LinkMessage or CopyMessage;

    /// <summary>Whether a large message of this kind is published without an envelope, to avoid copies.</summary>
    public static bool IsDirectPublication(PeerMessage message) => message is Mutations or NamedMutations;

    /// <summary>Encodes such a message for a frame without an envelope: its manifest, then its bytes.</summary>
    /// <exception cref="ArgumentException">No peer message.</exception>
    public static byte[] EncodeDirect(object message)
    {
        var (format, typed) = (Formats.Of(message), (PeerMessage)message);
        var to = new ByteWriter((2 * sizeof(byte)) + format.SizeOf(typed));
        to.Byte(format.Key);
        to.Byte(VersionOf(typed));
        format.Write(to, typed);
        return to.ToArray();
    }

    /// <summary>Decodes the bytes of <see cref="EncodeDirect"/>, which must not be changed afterwards.</summary>
    /// <param name="bytes">The content of the frame.</param>
    /// <param name="clockLimit">As for <see cref="Decode"/>.</param>
    /// <exception cref="FormatException">The bytes are no message that may be direct.</exception>
    public static PeerMessage DecodeDirect(byte[] bytes, ulong clockLimit = HybridClock.Limit)
    {
        var message = bytes is [var letter, ..] ? Read(bytes.AsMemory(1), Manifests[letter], clockLimit) : null;
        return message is not null && (IsDirect(message) || IsDirectPublication(message))
            ? message
            : throw new FormatException("A direct frame has a message that needs an envelope.");
    }

    /// <summary>About how many bytes a message has when it is encoded.</summary>
    public static int SizeOf(PeerMessage message) => Formats.Of(message).SizeOf(message);

    /// <summary>Decodes a message, and checks every record in it.</summary>
    /// <param name="bytes">The message; records point into it, so it must not be changed afterwards.</param>
    /// <param name="manifest">Its letter.</param>
    /// <param name="clockLimit">A message with a time from here on is refused, as
    /// <see cref="HybridClock.LimitAt"/> says.</param>
    /// <exception cref="FormatException">The bytes are not that message, or of another version.</exception>
    public static PeerMessage Decode(byte[] bytes, string manifest, ulong clockLimit = HybridClock.Limit) =>
        Read(bytes, manifest, clockLimit);

    private static byte VersionOf(PeerMessage message) =>
        message.SinceProtocol is > ProtocolVersion.Oldest and var version ? version : FirstVersion;

    private static PeerMessage Read(ReadOnlyMemory<byte> bytes, string manifest, ulong clockLimit)
    {
        var from = new ByteReader(bytes, "message between replicas") { ClockLimit = clockLimit };
        var version = from.Byte();
        if (version is < FirstVersion or > ProtocolVersion.Newest)
            throw new FormatException(
                $"A peer uses version {version} of the replication protocol; this node reads versions "
                + $"{FirstVersion} to {ProtocolVersion.Newest}.");
        var format = manifest is [< (char)128 and var letter] ? Formats.Find((byte)letter) : null;
        var message = (format ?? throw from.Malformed($"unknown kind '{manifest}'")).Read(ref from);
        from.End();
        // A later version may add fields at the end.
        return version <= message.SinceProtocol
            ? message
            : throw from.Malformed($"the fields of version {version} are missing");
    }
}
