using System.Buffers.Text;
using KvStore.Core.Binary;

namespace KvStore.Core.Replication.MutationStreams;

/// <summary>How a replica stands to what a client has seen elsewhere.</summary>
public enum SessionStanding
{
    /// <summary>It has all of it: what is read here is not older.</summary>
    Held,

    /// <summary>Some of it is still on its way.</summary>
    Behind,

    /// <summary>Some of it is on no replica any more: it was lost with the node that had accepted it.</summary>
    Lost,
}

/// <summary>What a client has seen of one origin.</summary>
/// <param name="Origin">The origin.</param>
/// <param name="Number">Its mutations up to this one.</param>
/// <param name="Clock">
/// And those up to this clock, where some came behind a gap or without their numbers; 0 where none did.
/// </param>
public readonly record struct SeenOrigin(IncarnationId Origin, long Number, ulong Clock);

/// <summary>
/// All that a replica had when a client was answered, in a few bytes that the client takes along to another node. A
/// replica that has as much shows the client nothing older than it has seen, and all that it has written.
/// </summary>
/// <param name="Generation">
/// The generation of the registry: what every replica of one cluster has, none of another does.
/// </param>
/// <param name="Watermark">
/// The clock up to which every registered replica had everything. One that has not heard of all origins as far as that
/// was not asked.
/// </param>
/// <param name="Seen">The issuer, and then each origin of which not every replica has that much.</param>
public sealed record SessionToken(ulong Generation, ulong Watermark, IReadOnlyList<SeenOrigin> Seen)
{
    private const byte Version = 2;
    private const int OriginBytes = 3 * sizeof(long);

    /// <summary>Of every registered replica a few incarnations: one that names more is made up.</summary>
    private const int MaxOrigins = 4 * 1024;

    /// <summary>Reads what <see cref="ToString"/> wrote; null where it is something else.</summary>
    public static SessionToken? Parse(ReadOnlySpan<byte> text)
    {
        if (!Base64Url.IsValid(text))
            return null;
        try
        {
            var from = new ByteReader(Base64Url.DecodeFromUtf8(text), "session token");
            if (from.Byte() != Version)
                return null;
            var (generation, watermark) = (from.UInt64(), from.UInt64());
            var seen = new SeenOrigin[from.ShortCount(OriginBytes)];
            if (seen.Length > MaxOrigins)
                return null;
            for (var i = 0; i < seen.Length; i++)
                seen[i] = new SeenOrigin(new IncarnationId(from.UInt64()), from.Number(), from.UInt64());
            from.End();
            return new SessionToken(generation, watermark, seen);
        }
        catch (FormatException)
        {
            return null;
        }
    }

    /// <summary>The token as clients carry it: letters, digits, <c>-</c> and <c>_</c>.</summary>
    public override string ToString()
    {
        var to = new ByteWriter();
        to.Byte(Version);
        to.UInt64(Generation);
        to.UInt64(Watermark);
        to.UInt16(Seen.Count);
        foreach (var (origin, number, clock) in Seen)
        {
            to.UInt64(origin.Value);
            to.Int64(number);
            to.UInt64(clock);
        }
        return Base64Url.EncodeToString(to.Bytes);
    }
}
