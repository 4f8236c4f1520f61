using KvStore.Core.Binary;
using KvStore.Core.Replication.Messages;

namespace KvStore.Protocol.Peer;

/// <summary>
/// The messages by which voters confirm users and libraries.
/// <code>
/// question  replica 8, registry 8, number 8, definitions 8
/// stored    replica 8, registry 8, number 8
/// </code>
/// </summary>
internal static class DefinitionFormats
{
    public static IReadOnlyList<ByteFormat<PeerMessage>> All { get; } =
    [
        new ByteFormat<PeerMessage, DefinitionsQuestion>(
            (byte)'(',
            static (to, question) =>
            {
                to.Incarnation(question.Replica);
                to.UInt64(question.Registry);
                to.Int64(question.Number);
                to.UInt64(question.Definitions);
            },
            static (ref from) => new(from.Incarnation(), from.UInt64(), from.Number(), from.UInt64())),
        new ByteFormat<PeerMessage, DefinitionsStored>(
            (byte)')',
            static (to, stored) =>
            {
                to.Incarnation(stored.Replica);
                to.UInt64(stored.Registry);
                to.Int64(stored.Number);
            },
            static (ref from) => new(from.Incarnation(), from.UInt64(), from.Number())),
    ];
}
