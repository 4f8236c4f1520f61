using System.Buffers.Text;
using System.Runtime.InteropServices;
using KvStore.Core.Binary;
using KvStore.Core.Log;

namespace KvStore.Core.Replication.Watching;

/// <summary>Consecutive mutations of one origin.</summary>
[StructLayout(LayoutKind.Auto)]
public readonly record struct MutationRange(IncarnationId Origin, long First, long Last);

/// <summary>
/// The whole state of a watch in one group. The client keeps it.
/// <code>
/// cursor = Base64Url of: format:1 reported seen flush:8 node:8 next:16 skip:4 listing:1 listed:8
///                        search:16 count:2 { origin:8 first:8 last:8 }
/// </code>
/// </summary>
/// <param name="Reported">The keys of these mutations have been reported.</param>
/// <param name="Seen">The writes that the reports may have shown.</param>
/// <param name="FlushClock">The clock of the last flush of its database before the watch began.</param>
public sealed record WatchCursor(VersionVector Reported, SessionToken Seen, ulong FlushClock)
{
    private const byte Format = 1;
    private const int RangeBytes = 24;

    /// <summary>The only process on which the positions below are valid.</summary>
    public IncarnationId Node { get; init; }

    /// <summary>The next log record to report.</summary>
    public LogPosition Next { get; init; }

    /// <summary>How many of that record's entries have been reported.</summary>
    public int Skip { get; init; }

    /// <summary>The cursor of the first scan of the keys; null once that is complete.</summary>
    public ulong? Listing { get; init; }

    /// <summary>Unreported mutations that must be found before <see cref="Next"/>.</summary>
    public IReadOnlyList<MutationRange> Sought { get; init; } = [];

    /// <summary>The next log record in which to look for them; the origin until the search has begun.</summary>
    public LogPosition Search { get; init; }

    /// <summary>Returns null for text that <see cref="ToString"/> did not write.</summary>
    public static WatchCursor? Parse(string text)
    {
        try
        {
            var from = new ByteReader(Base64Url.DecodeFromChars(text), "watch cursor");
            if (from.Byte() != Format)
                return null;
            var reported = from.Vector();
            if (SessionToken.Parse(from.Block().Span) is not { } seen)
                return null;
            var cursor = new WatchCursor(reported, seen, from.UInt64())
            {
                Node = from.Incarnation(),
                Next = new(from.Number(), from.Number()),
                Skip = from.Int32(),
                Listing = (from.Flag(), from.UInt64()) is (true, var listed) ? listed : null,
                Search = new(from.Number(), from.Number()),
            };
            var sought = new MutationRange[from.ShortCount(RangeBytes)];
            for (var i = 0; i < sought.Length; i++)
                sought[i] = new(from.Incarnation(), from.Number(), from.Number());
            from.End();
            return cursor with { Sought = sought };
        }
        catch (FormatException)
        {
            return null;
        }
    }

    /// <inheritdoc/>
    public override string ToString()
    {
        var to = new ByteWriter();
        to.Byte(Format);
        to.Vector(Reported);
        to.Block(System.Text.Encoding.ASCII.GetBytes(Seen.ToString()));
        to.UInt64(FlushClock);
        to.Incarnation(Node);
        to.Int64(Next.Segment);
        to.Int64(Next.Offset);
        to.Int32(Skip);
        to.Flag(Listing is not null);
        to.UInt64(Listing ?? 0);
        to.Int64(Search.Segment);
        to.Int64(Search.Offset);
        to.UInt16(Sought.Count);
        foreach (var (origin, first, last) in Sought)
        {
            to.Incarnation(origin);
            to.Int64(first);
            to.Int64(last);
        }
        return Base64Url.EncodeToString(to.Bytes);
    }
}
