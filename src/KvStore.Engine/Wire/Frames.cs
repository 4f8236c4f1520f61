namespace KvStore.Engine.Wire;

/// <summary>
/// The frames between two nodes, little-endian throughout. The caller sends a Hello, and the listener answers Accept
/// or Refuse; with a cluster secret both prove it first, see <see cref="HandshakeStream"/>. Message frames follow.
/// <code>
/// frame     := u32 length of what follows | u8 kind | body
/// Hello     := magic | u8 version | u8 channel | address of the sender | i32 uid | address that it dialled
/// Accept    := magic | u8 version | address | i32 uid
/// Refuse    := magic | u8 version | text reason
/// Challenge := magic | u8 version | 32 random bytes | 16 bytes of salt, if a listener asks for the password
/// Proof     := magic | u8 version | 32 bytes, see <see cref="ClusterSecret"/>
/// Message   := content | checksum
/// magic     := "KVSA"
/// checksum  := u32, see <see cref="FrameChecksum"/>
/// address, text: see <see cref="AddressCodec"/>
/// </code>
/// </summary>
internal static partial class Frames
{
    public const int LengthBytes = sizeof(uint);

    /// <summary>
    /// Two addresses and a few numbers. Before the handshake no connection gets more memory than this.
    /// </summary>
    public const int MaxHandshakeBytes = 4096;

    /// <summary>A maximum-frame-size below this leaves too little room beside the paths of a message.</summary>
    public const int MinMaxFrameBytes = 8 * 1024;

    /// <summary>One line for a log.</summary>
    public const int MaxReasonBytes = 512;

    public static ReadOnlySpan<byte> Magic => "KVSA"u8;
}

internal enum FrameKind : byte
{
    Hello = 1,
    Accept = 2,
    Refuse = 3,
    Message = 4,
    Challenge = 7,
    Proof = 8,
    Direct = 9,
}
