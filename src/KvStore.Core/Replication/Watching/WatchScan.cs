using KvStore.Core.Log;
using KvStore.Core.Log.Reading;

namespace KvStore.Core.Replication.Watching;

/// <summary>
/// Moves a cursor over one slice of the log. The disk's thread owns it from its submission until its completion.
/// </summary>
/// <param name="From">A cursor of this process.</param>
/// <param name="End">The log is written up to here.</param>
/// <param name="Mark">Mutations that were applied before that.</param>
/// <param name="Names">Takes the changed keys.</param>
public sealed record WatchScan(WatchCursor From, LogPosition End, WatchMark Mark, WatchedNames Names)
{
    /// <summary>A sync waits for at most one slice. A longer record is read whole.</summary>
    private const int SliceBytes = 1024 * 1024;

    /// <summary>What opening a segment takes from the slice, so that empty ones end it too.</summary>
    private const int OpenBytes = 16 * 1024;

    /// <summary>Bounds a cursor. Only a log with many gaps divides the sought ranges so often.</summary>
    private const int MaxRanges = 1024;

    /// <summary>The cursor after the slice; null if the log lacks some of its changes.</summary>
    public WatchCursor? Result { get; private set; }

    /// <summary>Reads the slice.</summary>
    /// <param name="open">Opens a current or kept segment.</param>
    public void Step(Func<string, IDiskFile> open)
    {
        long leftBytes = SliceBytes;
        var cursor = From;
        do
        {
            cursor = ReadSegment(cursor, open, ref leftBytes);
        }
        while (cursor?.Node == From.Node && (cursor.Sought.Count > 0 || cursor.Next < End)
            && leftBytes > 0 && !Names.IsFull);
        Result = cursor;
    }

    private WatchCursor? ReadSegment(WatchCursor cursor, Func<string, IDiskFile> open, ref long leftBytes)
    {
        var isSearch = cursor.Sought.Count > 0;
        var at = !isSearch ? cursor.Next
            : cursor.Search == LogPosition.Origin ? End with { Offset = LogHeader.Size }
            : cursor.Search;
        try
        {
            using var file = open(LogFormat.SegmentName(at.Segment));
            var (reader, limit) = (new RecordReader(file, at.Segment, at.Offset), at.Offset + leftBytes);
            var next = at > End ? null
                : isSearch ? Search(cursor with { Search = at }, reader, limit, file)
                : Follow(cursor, reader, limit, open);
            leftBytes = limit - reader.Offset - OpenBytes;
            return next;
        }
        catch (FileNotFoundException)
        {
            // The rest of a pruned segment may have had no mutations, which a search shows.
            return isSearch ? null : cursor with { Node = IncarnationId.None };
        }
        catch (Exception error)
            when (error is IOException or CorruptLogException or FormatException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    // Null where the valid records of the segment end.
    private static IEnumerable<LogItem>? ReadItems(RecordReader reader, out bool isSealed)
    {
        var isValid = reader.TryRead(out var record, out var payload);
        isSealed = isValid && record.Kind == LogRecordKind.Seal;
        return isValid && !isSealed ? LogItemCodec.ReadAll(payload) : null;
    }

    private static bool Remove(List<MutationRange> ranges, Mutations found)
    {
        var isFound = false;
        for (var i = ranges.Count - 1; i >= 0; i--)
        {
            var range = ranges[i];
            if (range.Origin != found.Origin || range.Last < found.First || range.First > found.Last)
                continue;
            isFound = true;
            ranges.RemoveAt(i);
            if (range.First < found.First)
                ranges.Add(range with { Last = found.First - 1 });
            if (range.Last > found.Last)
                ranges.Add(range with { First = found.Last + 1 });
        }
        return isFound;
    }

    // Records can only be read forwards, so it takes whole segments, newest first.
    private WatchCursor? Search(WatchCursor cursor, RecordReader reader, long limit, IDiskFile file)
    {
        var (sought, next, at) = (cursor.Sought.ToList(), cursor.Next, cursor.Search);
        while (sought.Count is > 0 and <= MaxRanges && at.Offset < limit)
        {
            if (at >= End || ReadItems(reader, out _) is not { } items)
            {
                at = new(SegmentLinks.Before(file, at.Segment).Segment, LogHeader.Size);
                break;
            }
            foreach (var item in items)
            {
                if (item is MutationsItem { Message: var found } && Remove(sought, found) && at < next)
                    next = at;
            }
            at = at with { Offset = reader.Offset };
        }
        return sought.Count > MaxRanges ? null : cursor with { Sought = sought, Search = at, Next = next };
    }

    private WatchCursor Follow(WatchCursor cursor, RecordReader reader, long limit, Func<string, IDiskFile> open)
    {
        var (reported, at, skip) = (new Dictionary<IncarnationId, OriginMark>(), cursor.Next, cursor.Skip);
        foreach (var (origin, mark) in cursor.Reported)
            reported[origin] = mark;
        while (at < End && at.Offset < limit)
        {
            if (ReadItems(reader, out var isSealed) is not { } items)
            {
                at = SegmentLinks.After(at, isSealed, open);
                break;
            }
            if (!TryTake(items, ref skip, reported))
                break;
            (at, skip) = (at with { Offset = reader.Offset }, 0);
        }
        var vector = !Mark.IsWhole ? cursor.Reported : at == End ? Mark.Applied : new(reported);
        return cursor with { Next = at, Skip = skip, Reported = vector };
    }

    // False if the page ends in this record.
    private bool TryTake(IEnumerable<LogItem> items, ref int skip, Dictionary<IncarnationId, OriginMark> reported)
    {
        var index = 0;
        foreach (var item in items)
        {
            var message = (item as MutationsItem)?.Message;
            var records = (message?.Records ?? (item as EntriesItem)?.Records ?? default).Span;
            var isNew = message is null || message.Last > From.Reported[message.Origin].Number;
            for (; !records.IsEmpty; index++)
            {
                if (Names.IsFull)
                {
                    skip = index;
                    return false;
                }
                var record = EntryRecord.Read(ref records, IncarnationId.None);
                if (isNew && index >= skip)
                    Names.Add(record);
            }
            // A patch without its base is logged, but not applied.
            if (message is not null && reported.GetValueOrDefault(message.Origin) is var mark
                && message.First == mark.Number + 1 && message.Last <= Mark.Applied[message.Origin].Number)
                reported[message.Origin] = mark with { Number = message.Last };
        }
        return true;
    }
}
