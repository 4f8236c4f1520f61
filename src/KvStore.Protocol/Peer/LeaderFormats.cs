using KvStore.Core.Binary;
using KvStore.Core.Replication.Messages;

namespace KvStore.Protocol.Peer;

/// <summary>
/// The messages of the election, beside the status.
/// <code>
/// move  successor 8
/// busy  replica 8
/// </code>
/// </summary>
internal static class LeaderFormats
{
    public static IReadOnlyList<ByteFormat<PeerMessage>> All { get; } =
    [
        new ByteFormat<PeerMessage, StillBusy>(
            (byte)'b',
            static (to, busy) => to.Incarnation(busy.Replica),
            static (ref from) => new(from.Incarnation())),
        new ByteFormat<PeerMessage, LeaderMove>(
            (byte)'m',
            static (to, move) => to.Incarnation(move.Successor),
            static (ref from) => new(from.Incarnation())),
    ];
}
