using System.Buffers;
using System.Globalization;
using KvStore.Commands.Execution;
using KvStore.Core;
using KvStore.Core.Backup;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Sharding;
using KvStore.Core.Replication.Writes;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Waits;

namespace KvStore.Serving.Families.Administration;

/// <summary>
/// KVDATA EXPORT: the live entries by pages, for a backup that cannot be exact (<see cref="KvCopyCommand"/>).
/// <code>
/// EXPORT cursor [FORMAT n [RANGE r [DIVISION d]]] = array: next cursor ("0" at the end), records (without origin),
///                                                   count
/// </code>
/// An entry that is there from the first page to the last is in one of them at least; one that is written meanwhile
/// may be in two, the later page with the later value. A page may be empty before the end. FORMAT is that of the file
/// that the caller writes. A page that needs a later format is refused, because it would be restored as strings.
/// With several groups the caller must name a range, from 0 to 63, and ask a node of the group that serves it. That is
/// checked for each page: after TRYAGAIN the caller starts the range again, at its current owner. Where pins
/// divide a range, the caller asks each of its groups, with the division that KVSHARDS STATUS has for it.
/// </summary>
internal static class KvExportCommand
{
    /// <summary>
    /// Where a page ends, but for the bucket that it is in: enough to amortise a round trip, and a fraction of a
    /// millisecond to copy.
    /// </summary>
    public const int PageBytes = 256 * 1024;

    /// <summary>A page may grow to this size rather than leave parts of a string for the node to keep.</summary>
    private const int PageBytesWithParts = 4 * PageBytes;

    /// <summary>
    /// Entries, tombstones included, that one call passes without filling a page: other clients wait meanwhile.
    /// </summary>
    private const int EntriesPerCall = 16 * 1024;

    public static void Export(ref CommandContext context)
    {
        if (context.Count == 5 && context.Is(3, "EXACT"u8))
            KvCopyCommand.Read(ref context);
        else if (context.Count == 4 && context.Is(3, "END"u8))
            KvCopyCommand.End(ref context);
        else if (context.Count == 4 && context.Is(3, "SOURCE"u8))
            KvSourceCommand.Describe(ref context);
        else
            ExportLive(ref context);
    }

    /// <inheritdoc cref="BackupWalk.PartBytes"/>
    public static int PartBytes(ref readonly CommandContext context) =>
        Math.Min(context.Limits.MaxReplyBytes, context.Limits.MaxRequestBytes) / 2;

    /// <summary>Replies with an error if values may have expired early here.</summary>
    public static bool HasSoundClock(ref CommandContext context)
    {
        if (context.Replica.Status.ClockFault is not { } fault)
            return true;
        context.Reply.Error($"MISCONF this node does not back up, because {fault}; use another node");
        return false;
    }

    private static void ExportLive(ref CommandContext context)
    {
        if (!TryReadOptions(ref context, out var format, out var range, out var division))
            return;
        if (!UInt128.TryParse(context[2], NumberStyles.None, CultureInfo.InvariantCulture, out var cursor))
        {
            context.Reply.Error(Errors.InvalidCursor);
            return;
        }
        if (!HasSoundClock(ref context) || !IsServed(ref context, range, division))
            return;
        var page = new Page(range, context.Replica.Groups, context.Replica.Data.Writes.Account);
        try
        {
            var walk = new BackupWalk(context.Replica.Data, page, range)
            {
                PartBytes = PartBytes(in context),
            };
            if (!walk.TryResume(cursor, context.Replica.Copies))
            {
                context.Reply.Error("TRYAGAIN the node no longer has the long string at this cursor; start again");
                return;
            }
            if (AwaitsColdValues(ref context, walk))
                return;
            for (var steps = 0; !walk.IsOver && HasRoom(page, walk, steps);)
                steps += walk.Step();
            if (page.FormatNeeded > format)
            {
                context.Reply.Error($"ERR the data needs backup format {page.FormatNeeded}; use the node's own kv");
                return;
            }
            context.Reply.Array(3);
            context.Reply.Bulk($"{walk.Suspend(context.Replica.Copies)}");
            context.Reply.Bulk(page.Records);
            context.Reply.Integer(page.Count);
        }
        finally
        {
            page.Dispose();
        }
    }

    // The parts of a string have been taken from the node, so a walk that has some must go on.
    private static bool AwaitsColdValues(ref CommandContext context, BackupWalk walk)
    {
        if (walk.HasParts || !ColdKeys.MayAwait(in context))
            return false;
        var fetch = new BackupFetch(context.Replica.Cold, ColdKeys.MaxBytes);
        return ColdKeys.TryAwait(ref context, walk.FetchAhead(fetch, PageBytes, EntriesPerCall));
    }

    private static bool HasRoom(Page page, BackupWalk walk, int steps) =>
        walk.HasParts
            ? page.Length < Math.Min(PageBytesWithParts, walk.PartBytes / 2)
            : page.Length < PageBytes && steps < EntriesPerCall;

    private static bool IsServed(ref CommandContext context, int? range, long division)
    {
        var groups = context.Replica.Groups;
        if (range is { } only ? ServesItsPart(groups, only, division) : !groups.IsRouting)
            return true;
        context.Reply.Error(range is null
            ? "ERR the keys are spread over groups, and this node does not have all; use 'kv backup' of this release"
            : $"TRYAGAIN group {groups.Name} does not serve range {range} now");
        return false;
    }

    private static bool ServesItsPart(Groups groups, int range, long division) =>
        groups.Served.PinsIn(range) is not 0 and var pins && pins == groups.Owned.PinsIn(range)
        && groups.Map.DivisionOf(range) == division;

    private static bool TryReadOptions(ref CommandContext context, out long format, out int? range, out long division)
    {
        (format, range, division) = (BackupFormat.HashesOnlyVersion, null, 0);
        if (context.Count == 3)
            return true;
        var hasDivision = context.Count == 9 && context.Is(7, "DIVISION"u8);
        var hasRange = (context.Count == 7 || hasDivision) && context.Is(5, "RANGE"u8);
        if ((context.Count != 5 && !hasRange) || !context.Is(3, "FORMAT"u8))
        {
            context.Reply.Error(Errors.WrongArity(context.Spec));
            return false;
        }
        var number = 0L;
        if (!context.TryInteger(4, out format) || (hasRange && !context.TryInteger(6, out number))
            || (hasDivision && !context.TryInteger(8, out division)))
            return false;
        if (number is < 0 or >= RangeSet.Ranges)
        {
            context.Reply.Error($"ERR the range must be from 0 to {RangeSet.Ranges - 1}");
            return false;
        }
        range = hasRange ? (int)number : null;
        return true;
    }

    private sealed class Page(int? range, Groups groups, MemoryAccount account) : IEntryVisitor, IDisposable
    {
        private byte[] _records = ArrayPool<byte>.Shared.Rent(2 * PageBytes);

        public int Length { get; private set; }

        public int Count { get; private set; }

        public uint FormatNeeded { get; private set; }

        public ReadOnlySpan<byte> Records => _records.AsSpan(0, Length);

        public void Visit(ReadOnlySpan<byte> key, in EntryView entry)
        {
            if (range is not null && !groups.Owns(key))
                return;
            account.ChargeExport(entry.Length);
            var needed = Length + EntryRecord.MaxSize(key.Length, entry.Value.Length);
            if (needed > _records.Length)
                Grow(needed);
            var record = new EntryRecord(
                RecordKind.Value, entry.Version, VersionStamp.None, entry.ExpiresAtMs, key, entry.Value);
            Length += record.Write(_records.AsSpan(Length), IncarnationId.None);
            Count++;
            FormatNeeded = Math.Max(FormatNeeded, BackupFormat.VersionNeededBy(key));
        }

        public void Dispose() => ArrayPool<byte>.Shared.Return(_records);

        private void Grow(int needed)
        {
            var grown = ArrayPool<byte>.Shared.Rent(Math.Max(needed, _records.Length * 2));
            Records.CopyTo(grown);
            Dispose();
            _records = grown;
        }
    }
}
