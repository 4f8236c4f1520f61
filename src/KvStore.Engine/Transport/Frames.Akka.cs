namespace KvStore.Engine.Wire;

/// <content>
/// An Akka.Remote association is a control connection and a data connection, whose Hellos carry the same random uid.
/// The content of each Message is one PDU of Akka.Remote. An outside connection carries one Message, and ends.
/// A data connection also carries Direct frames. They have the layout of a Message, and contain one message of the
/// store without Akka.Remote's envelopes.
/// </content>
internal static partial class Frames
{
    /// <summary>
    /// A node of another version is refused with both numbers in the reason.
    /// It does not follow the active protocol, which a node learns only after it has connected. So a change takes two
    /// releases: the first also accepts the new version, and the second dials with it.
    /// </summary>
    public const byte ProtocolVersion = 4;

    public const Channel LastChannel = Channel.Outside;
}
