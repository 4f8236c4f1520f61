using KvStore.Core;
using KvStore.Core.Replication.Messages;

namespace KvStore.Protocol.Peer;

/// <summary>A message in the <see cref="PacedQueue"/>s of its receivers, which share its encoding.</summary>
/// <param name="message">The message.</param>
/// <param name="number">Unique among the sender's messages that travel in parts; 0 to send it whole.</param>
public sealed class OutgoingMessage(PeerMessage message, long number)
{
    // The encoding: the bytes before the records, those, and the rest.
    private ReadOnlyMemory<byte>[]? _pieces;

    internal bool IsCut => number > 0;

    internal PeerMessage Message => message;

    internal int SizeBytes { get; } = PeerCodec.SizeOf(message);

    internal MessagePart PartAt(IncarnationId sender, int offset, int maxBytes)
    {
        var (pieces, index, within) = (_pieces ??= Encode(), 0, offset);
        while (within >= pieces[index].Length)
            within -= pieces[index++].Length;
        var bytes = pieces[index].Slice(within, Math.Min(maxBytes, pieces[index].Length - within));
        var totalBytes = pieces.Sum(static piece => piece.Length);
        return new(sender, number, (byte)PeerCodec.Manifest(message)[0], totalBytes, offset, bytes);
    }

    // The common messages are sent from their own memory. Any other costs a copy.
    private ReadOnlyMemory<byte>[] Encode()
    {
        var writer = PeerCodec.Write(message, omitted: message switch
        {
            Mutations mutations => mutations.Records,
            Accept { Entry: { } entry } => entry.Records,
            TailEntry tail => tail.Entry.Records,
            TransferChunk chunk => chunk.Records,
            SlotChunk chunk => chunk.Records,
            _ => default,
        });
        ReadOnlyMemory<byte> rest = writer.ToArray();
        return writer.OmittedAt is { } at ? [rest[..at], writer.Omitted, rest[at..]] : [rest];
    }
}
