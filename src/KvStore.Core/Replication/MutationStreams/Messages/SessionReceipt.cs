using KvStore.Core.Binary;

namespace KvStore.Core.Replication.Messages;

/// <summary>
/// The receipt of a client's resumable session in one group. Those with replies are numbered, so that a replica notices
/// when it lacks one. One without replies repeats the last number.
/// <code>ones 8, session 16, acknowledged 8, serial 8, before 8, end 8, members block, replies</code>
/// </summary>
/// <param name="Session">The session.</param>
/// <param name="Acknowledged">The client has the replies to the commands before this one.</param>
/// <param name="Serial">How many receipts with replies the session has had.</param>
/// <param name="Before">The <paramref name="End"/> of the previous one.</param>
/// <param name="End">No command from this one on has written in the group so far.</param>
public readonly record struct SessionReceipt(UInt128 Session, long Acknowledged, long Serial, long Before, long End)
{
    private const int HeadBytes = 60;

    // No caller has this incarnation.
    private static ReadOnlySpan<byte> Mark => [255, 255, 255, 255, 255, 255, 255, 255];

    /// <summary>Whether the value of a receipt is one of these.</summary>
    public static bool Begins(ReadOnlySpan<byte> value) => value.Length >= HeadBytes && value.StartsWith(Mark);

    internal static SessionReceipt Read(
        ReadOnlySpan<byte> value, out ReadOnlySpan<byte> members, out ReadOnlySpan<byte> replies)
    {
        var from = ByteReader.OfSpan(value[Mark.Length..], "receipt of a session");
        SessionReceipt receipt =
            new(new(from.UInt64(), from.UInt64()), from.Int64(), from.Int64(), from.Int64(), from.Int64());
        members = from.Take(Math.Clamp(from.Int32(), 0, from.Remaining));
        replies = from.Take(from.Remaining);
        return receipt;
    }

    internal void Write(ByteWriter to, ReadOnlySpan<byte> members, ReadOnlySpan<byte> replies)
    {
        to.Rest(Mark);
        to.UInt64((ulong)(Session >> 64));
        to.UInt64((ulong)Session);
        to.Int64(Acknowledged);
        to.Int64(Serial);
        to.Int64(Before);
        to.Int64(End);
        to.Block(members);
        to.Rest(replies);
    }
}
