using System.Buffers.Text;
using System.Runtime.InteropServices;
using KvStore.Core.Binary;
using KvStore.Core.Log;

namespace KvStore.Core.Replication.Watching;

/// <summary>Consecutive mutations of one origin.</summary>
[StructLayout(LayoutKind.Auto)]
public readonly record struct MutationRange(IncarnationId Origin, long First, long Last);

/// <summary>
/// The whole state of a watch in one group. The client keeps it, and may use it in any database.
/// <code>
/// cursor = Base64Url of: format:1 reported seen flush:8 node:8 next:16 skip:4 listing:1 listed:8
///                        search:16 count:2 { origin:8 first:8 last:8 }
///                        in format 2 also: count:2 { database:2 flush:8 }
/// </code>
/// </summary>
/// <param name="Reported">The keys of these mutations have been reported.</param>
/// <param name="Seen">The writes that the reports may have shown.</param>
/// <param name="FlushClock">The clock of the last flush of all databases before the watch began.</param>
public sealed record WatchCursor(VersionVector Reported, SessionToken Seen, ulong FlushClock)
{
    private const byte Format = 1;
    private const byte FormatWithDatabases = 2;
    private const int RangeBytes = 24;
    private const int FlushBytes = 10;

    /// <summary>The clocks of the flushes of single databases between that flush and the watch's beginning.</summary>
    public IReadOnlyList<(int Database, ulong Clock)> DatabaseFlushes { get; init; } = [];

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
            var format = from.Byte();
            if (format is not (Format or FormatWithDatabases))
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
            var flushes = new (int, ulong)[format == Format ? 0 : from.ShortCount(FlushBytes)];
            for (var i = 0; i < flushes.Length; i++)
                flushes[i] = (from.UInt16(), from.UInt64());
            from.End();
            return cursor with { Sought = sought, DatabaseFlushes = flushes };
        }
        catch (FormatException)
        {
            return null;
        }
    }

    /// <summary>The clock of a database's last flush before the watch began.</summary>
    public ulong FlushClockOf(int database) =>
        DatabaseFlushes.Where(flush => flush.Database == database).Select(static flush => flush.Clock)
            .FirstOrDefault(FlushClock);

    /// <inheritdoc/>
    public override string ToString()
    {
        var to = new ByteWriter();
        to.Byte(DatabaseFlushes.Count == 0 ? Format : FormatWithDatabases);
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
        if (DatabaseFlushes.Count > 0)
            to.UInt16(DatabaseFlushes.Count);
        foreach (var (database, clock) in DatabaseFlushes)
        {
            to.UInt16(database);
            to.UInt64(clock);
        }
        return Base64Url.EncodeToString(to.Bytes);
    }
}
