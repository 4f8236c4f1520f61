using System.Buffers;
using KvStore.Commands.Execution;
using KvStore.Commands.Families.Keys;
using KvStore.Core;
using KvStore.Core.Backup;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Commands.Families.Administration;

/// <summary>
/// KVDATA EXPORT: the live entries page by page, for <c>kv backup</c>.
/// <code>
/// EXPORT cursor [FORMAT n] = array: next cursor ("0" at the end), records (without origin), count
/// </code>
/// An entry that is there from the first page to the last is in one of them at least; one that is written meanwhile
/// may be in two, the later page with the later value. A page may be empty before the end. FORMAT is that of the file
/// that the caller writes. A page that needs a later format is refused, because it would be restored as strings.
/// </summary>
internal static class KvExportCommand
{
    /// <summary>
    /// Where a page ends, but for the bucket that it is in: enough to amortise a round trip, and a fraction of a
    /// millisecond to copy.
    /// </summary>
    private const int PageBytes = 256 * 1024;

    /// <summary>
    /// Entries, tombstones included, that one call passes without filling a page: other clients wait meanwhile.
    /// </summary>
    private const int EntriesPerCall = 16 * 1024;

    public static void Export(ref CommandContext context)
    {
        if (!TryReadFormat(ref context, out var format) || !ScanCursor.TryRead(ref context, 2, out var cursor))
            return;
        var page = new Page();
        try
        {
            var steps = 0;
            do
                cursor = context.Replica.Data.Scan(cursor, budget: 1, ref page);
            while (cursor != 0 && page.Length < PageBytes && ++steps < EntriesPerCall);
            if (page.FormatNeeded > format)
            {
                context.Reply.Error($"ERR the data needs backup format {page.FormatNeeded}; use the node's own kv");
                return;
            }
            context.Reply.Array(3);
            context.Reply.Bulk($"{cursor}");
            context.Reply.Bulk(page.Records);
            context.Reply.Integer(page.Count);
        }
        finally
        {
            page.Dispose();
        }
    }

    private static bool TryReadFormat(ref CommandContext context, out long format)
    {
        format = BackupFormat.HashesOnlyVersion;
        if (context.Count == 5 && context.Is(3, "FORMAT"u8))
            return context.TryInteger(4, out format);
        if (context.Count > 3)
            context.Reply.Error(Errors.WrongArity(context.Spec));
        return context.Count == 3;
    }

    private sealed class Page : IEntryVisitor, IDisposable
    {
        private byte[] _records = ArrayPool<byte>.Shared.Rent(2 * PageBytes);

        public int Length { get; private set; }

        public int Count { get; private set; }

        public uint FormatNeeded { get; private set; }

        public ReadOnlySpan<byte> Records => _records.AsSpan(0, Length);

        public void Visit(ReadOnlySpan<byte> key, in EntryView entry)
        {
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
