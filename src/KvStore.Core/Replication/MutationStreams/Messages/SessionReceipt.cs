using KvStore.Core.Binary;

namespace KvStore.Core.Replication.Messages;

/// <summary>
/// The receipt of a client's resumable session. It has the replies to consecutive commands, and says that no later
/// command has written so far. One without replies only says the latter.
/// <code>ones 8, session 16, acknowledged 8, first 8, count 4, replies</code>
/// </summary>
/// <param name="Session">The session.</param>
/// <param name="Acknowledged">The client has the replies to the commands before this one.</param>
/// <param name="First">The number of its first command.</param>
/// <param name="Count">How many commands it has.</param>
public readonly record struct SessionReceipt(UInt128 Session, long Acknowledged, long First, int Count)
{
    private const int HeadBytes = 44;

    /// <summary>The number after its last command.</summary>
    public long End => First + Count;

    // No caller has this incarnation.
    private static ReadOnlySpan<byte> Mark => [255, 255, 255, 255, 255, 255, 255, 255];

    /// <summary>Whether the value of a receipt is one of these.</summary>
    public static bool Begins(ReadOnlySpan<byte> value) => value.Length >= HeadBytes && value.StartsWith(Mark);

    internal static SessionReceipt Read(ReadOnlySpan<byte> value, out ReadOnlySpan<byte> replies)
    {
        var from = ByteReader.OfSpan(value[Mark.Length..], "receipt of a session");
        replies = value[HeadBytes..];
        return new(new(from.UInt64(), from.UInt64()), from.Int64(), from.Int64(), from.Int32());
    }

    internal void Write(ByteWriter to, ReadOnlySpan<byte> replies)
    {
        to.Rest(Mark);
        to.UInt64((ulong)(Session >> 64));
        to.UInt64((ulong)Session);
        to.Int64(Acknowledged);
        to.Int64(First);
        to.Int32(Count);
        to.Rest(replies);
    }
}
