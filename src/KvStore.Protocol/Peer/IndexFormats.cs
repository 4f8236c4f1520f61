using KvStore.Core.Binary;
using KvStore.Core.Replication.Messages;

namespace KvStore.Protocol.Peer;

/// <summary>
/// The messages that replicate the definitions of indexes.
/// <code>
/// update   replica 8, lineage 8, tree
/// request  replica 8, digests, number 8
/// answer   update, digests, serving 1, number 8
/// digests  count 2, each: node 2, hash 8
/// </code>
/// </summary>
internal static class IndexFormats
{
    private const int DigestBytes = sizeof(ushort) + sizeof(ulong);

    // Enough for the fixed fields of any of them.
    private const int FixedBytes = 32;

    public static IReadOnlyList<ByteFormat<PeerMessage>> All { get; } =
    [
        new ByteFormat<PeerMessage, IndexUpdate>(
            (byte)'1', Write, ReadUpdate, static m => FixedBytes + m.Changes.SizeBytes),
        new ByteFormat<PeerMessage, IndexRequest>(
            (byte)'2',
            static (to, request) =>
            {
                to.Incarnation(request.Replica);
                Write(to, request.Subtrees);
                to.Int64(request.Number);
            },
            static (ref from) => new(from.Incarnation(), ReadDigests(ref from)) { Number = from.Int64() },
            static m => FixedBytes + (m.Subtrees.Count * DigestBytes)),
        new ByteFormat<PeerMessage, IndexAnswer>(
            (byte)'3',
            static (to, answer) =>
            {
                Write(to, answer.Update);
                Write(to, answer.Rest);
                to.Flag(answer.IsServing);
                to.Int64(answer.Number);
            },
            static (ref from) =>
                new(ReadUpdate(ref from), ReadDigests(ref from), from.Flag()) { Number = from.Int64() },
            static m => FixedBytes + m.Update.Changes.SizeBytes + (m.Rest.Count * DigestBytes)),
    ];

    private static void Write(ByteWriter to, IndexUpdate update)
    {
        to.Incarnation(update.Replica);
        to.UInt64(update.Lineage);
        update.Changes.Write(to);
    }

    private static IndexUpdate ReadUpdate(ref ByteReader from) =>
        new(from.Incarnation(), from.UInt64(), IndexTree.Read(ref from));

    private static void Write(ByteWriter to, IReadOnlyList<IndexDigest> digests)
    {
        to.UInt16(digests.Count);
        foreach (var (node, hash) in digests)
        {
            to.UInt16(node);
            to.UInt64(hash);
        }
    }

    private static IndexDigest[] ReadDigests(ref ByteReader from)
    {
        var digests = new IndexDigest[from.ShortCount(DigestBytes)];
        for (var i = 0; i < digests.Length; i++)
            digests[i] = new(from.UInt16(), from.UInt64());
        return digests;
    }
}
