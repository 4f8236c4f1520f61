namespace KvStore.Engine.Wire;

/// <content>
/// After an Accept, message frames flow from the caller to the listener only.
/// <code>
/// Message := head | payload | checksum
/// Begin   := u32 bytes of the whole payload | head | the payload's first part | checksum
/// Part    := the payload's next part | checksum
/// head    := name recipient | name sender | i32 serializer id | name manifest
/// name: see <see cref="Actors.Remoting.NameTable"/>
/// </code>
/// A message larger than a frame travels as a Begin and its Parts, with nothing between them: a channel is one line of
/// messages in the order in which they were queued, for all recipients together, and stays so. What waits behind a
/// large message waits no longer than behind as many bytes of small ones, and heartbeats have a channel of their own.
/// </content>
internal static partial class Frames
{
    /// <summary>A node of another version is refused with both numbers in the reason.</summary>
    public const byte ProtocolVersion = 3;

    public const Channel LastChannel = Channel.Control;
}
