using KvStore.Core;
using KvStore.Core.Log;
using KvStore.Core.Log.Reading;
using KvStore.Core.Replication.LogItems;

namespace KvStore.Simulator.Ledgers;

/// <summary>
/// Finds the commits in a folder's newest snapshot, if that is whole, and in every log record with a valid checksum.
/// It does not use recovery, whose decisions it helps to judge.
/// </summary>
internal sealed class LoggedCommits(CommitTree tree) : LogItemSink
{
    private readonly HashSet<Commit> _found = [];
    private readonly Dictionary<IncarnationId, Commit> _positions = [];
    private bool _isAfterDamage;

    public static HashSet<Commit> Read(IDisk disk, CommitTree tree)
    {
        var log = new LoggedCommits(tree);
        var from = log.ReadSnapshot(disk);
        foreach (var name in disk.Files)
        {
            if (!LogFormat.TrySegment(name, out var number) || number < from.Segment)
                continue;
            using var file = disk.Open(name);
            log.ReadRecords(file, number, number == from.Segment ? from.Offset : LogHeader.Size);
        }
        return [.. log._found, .. log._positions.Values.SelectMany(static last => last.History)];
    }

    public override void Apply(LogItem item)
    {
        switch (item)
        {
            case MutationsItem mutations:
                _found.UnionWith(tree.In(mutations.Message));
                break;
            case TailItem tail:
                _found.UnionWith(tree.In(tail.Proposal.Entry));
                break;
            // A position stands for the records before it.
            case CoveredItem covered when !_isAfterDamage:
                foreach (var (origin, mark) in covered.Vector)
                {
                    if (tree.Find(origin, mark) is { } last && last.Follows(_positions.GetValueOrDefault(origin)))
                        _positions[origin] = last;
                }
                break;
            case RebuildItem or IdentityItem { BeginsRebuild: true }:
                Clear(isAfterDamage: false);
                break;
            default:
                break;
        }
    }

    // Returns where the log continues.
    private LogPosition ReadSnapshot(IDisk disk)
    {
        var number = disk.Files.Select(static name => LogFormat.TrySnapshot(name, out var n) ? n : 0).Append(0).Max();
        if (number == 0)
            return default;
        using var file = disk.Open(LogFormat.SnapshotName(number));
        if (LogHeader.WriterOf(file) is { } writer
            && LogHeader.TryRead(file, LogFileKind.Snapshot, number, writer, out var header)
            && ReadRecords(file, number, LogHeader.Size) == LogRecordKind.SnapshotEnd
            && !_isAfterDamage)
            return header.Before;
        Clear(isAfterDamage: true);
        return default;
    }

    // Returns the kind of the last valid record.
    private LogRecordKind? ReadRecords(IDiskFile file, long number, long from)
    {
        var bytes = new byte[file.Length];
        file.Read(0, bytes);
        var end = Math.Min(bytes.AsSpan().LastIndexOfAnyExcept((byte)0), bytes.Length - LogRecord.HeadBytes);
        LogRecordKind? last = null;
        for (var at = from; at <= end; at++)
        {
            if (!LogRecord.TryReadHead(bytes.AsSpan((int)at), number, at, out _))
                continue;
            _isAfterDamage |= at > from;
            var reader = new RecordReader(file, number, at);
            while (reader.TryRead(out var record, out var payload))
            {
                last = record.Kind;
                if (last is not (LogRecordKind.Seal or LogRecordKind.SnapshotEnd))
                    Apply(payload, LogFormat.Version);
            }
            at = reader.Offset;
        }
        return last;
    }

    private void Clear(bool isAfterDamage)
    {
        _found.Clear();
        _positions.Clear();
        _isAfterDamage = isAfterDamage;
    }
}
