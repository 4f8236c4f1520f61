using System.Security.Cryptography;
using KvStore.Backup.Storage;
using KvStore.Core.Log;
using KvStore.History;

namespace KvStore.Backup.Archive;

// An archive consists of chains. A chain is one node's unbroken log with its snapshots, read from its folder up to the
// synced position that KVHISTORY reports. A node begins a new chain when it takes over, restarts, or has deleted a file
// that the chain needs. So each chain has one writer, and no object ever changes. A restore reads each chain as one
// node's history.
//
// ChainWriter uploads the files in pieces, and merges small ones. Empty objects mark each complete snapshot and the
// log's end, with their times (ArchiveObject has the layout). A new chain starts at the node's last snapshot before the
// archive's end. If there is none, the marks show a gap.
//
// The uploader first reads each piece with a restore's reader. At damage it ends the chain at the last intact time
// marker, or only skips the file if that is a later snapshot. It tells the scrubber through ArchiveLink, and from then
// on treats the file as pruned.

/// <summary>
/// One node's work on its group's archive. It adds only to chains that it has begun, so two uploaders need no lock.
/// The node's files are its only backlog. One call runs at a time, and a failed one can be repeated.
/// </summary>
/// <param name="store">The archive.</param>
/// <param name="owner">The node.</param>
/// <param name="folder">Its files. Reading them through the node would take time from its clients.</param>
/// <param name="keep">How far back moments must stay restorable.</param>
/// <param name="time">The clock.</param>
public sealed class ArchiveUploader(
    IObjectStore store, ArchiveOwner owner, FolderHistory folder, TimeSpan keep, TimeProvider time)
{
    /// <summary>Bounds the time for which deletions delay the log.</summary>
    private const int DeletionsPerStep = 32;

    /// <summary>Kept in addition, because a restore may cut the log shortly before its moment.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromMinutes(1);

    /// <summary>Pruning lists all objects of the group.</summary>
    private static readonly TimeSpan PruneInterval = TimeSpan.FromMinutes(10);

    /// <summary>Buckets charge for each listing.</summary>
    private static readonly TimeSpan WatchInterval = TimeSpan.FromSeconds(20);

    private readonly string _group = $"{owner.Cluster:x16}/{Uri.EscapeDataString(owner.Group)}/";
    private readonly long _createdMs = time.GetUtcNow().ToUnixTimeMilliseconds();

    // The node's damaged files, and their last message. They are treated as pruned, as is the log before them.
    private readonly HashSet<string> _damaged = new(StringComparer.Ordinal);
    private string? _damage;
    private ChainWriter? _writer;
    private long? _prunedAt;
    private long? _watchedAt;

    // The next chain begins here if the node's history allows, to replace lost objects.
    private long? _lostFromMs;

    /// <summary>The node.</summary>
    public ArchiveOwner Owner => owner;

    /// <summary>The group's archive as last seen.</summary>
    public ArchiveCoverage Coverage { get; private set; } = new(EndMs: null, []);

    /// <summary>The archive has this node's log before this segment; 0 while it has no restorable chain.</summary>
    public long NextSegment => _writer?.End?.Position.Segment ?? 0;

    /// <summary>Ends this node's chain, and follows the progress of the node that uploads.</summary>
    public Task StandByAsync(CancellationToken cancellation)
    {
        _writer = null;
        return IsDue(_watchedAt, WatchInterval) ? ReadMarksAsync(cancellation) : Task.CompletedTask;
    }

    /// <summary>Uploads what is new, and prunes. Returns true if a snapshot remains to be uploaded.</summary>
    /// <exception cref="CorruptLogException">
    /// A file of the node is damaged, which calls for a new snapshot. Later calls do without that file.
    /// </exception>
    public async Task<bool> UploadAsync(NodeHistory source, CancellationToken cancellation)
    {
        var files = await source.ListAsync(cancellation);
        var segment = _damaged.Where(static name => LogFormat.TrySegment(name, out _)).Max(StringComparer.Ordinal);
        // In ordinal order, all snapshots follow the segments.
        var usable = files.Where(f => !_damaged.Contains(f.Name) && string.CompareOrdinal(f.Name, segment) > 0);
        _damaged.RemoveWhere(name => name != segment && !files.Any(file => file.Name == name));
        try
        {
            // The log's time, because the node does not follow a sudden step of its wall clock.
            return await UploadAsync(new LocalLog(folder, usable, source.CompleteUntilMs!.Value), cancellation);
        }
        catch (CorruptLogException error)
        {
            _damaged.Add(error.File);
            _damage = error.Message;
            throw;
        }
    }

    private async Task<bool> UploadAsync(LocalLog log, CancellationToken cancellation)
    {
        var nowMs = log.UntilMs;
        if (_writer?.CanContinue(log) != true)
        {
            await ReadMarksAsync(cancellation);
            var uploader = $"{Uri.EscapeDataString(owner.Node)}-{RandomNumberGenerator.GetHexString(8)}";
            var chain = new ChainId(_group, uploader, nowMs);
            var fromMs = _lostFromMs ?? Coverage.EndMs ?? _createdMs;
            if (await log.FindStartAsync(chain, fromMs, cancellation) is not { } start)
                throw new IOException($"waiting for a new snapshot: {_damage ?? "the node has no start of its log"}");
            (_writer, _prunedAt, _lostFromMs, _damage) = (new(store, start), null, null, null);
        }
        var writer = _writer;
        await writer.StepAsync(log, cancellation);
        // Nothing is deleted before this chain can be restored.
        if (writer.End is not null)
        {
            Coverage = Coverage with { EndMs = nowMs };
            await PruneAsync(writer, nowMs - (long)(keep + Margin).TotalMilliseconds, cancellation);
        }
        return writer.IsUploadingSnapshot;
    }

    private bool IsDue(long? last, TimeSpan interval) => last is null || time.GetElapsedTime(last.Value) >= interval;

    private async Task ReadMarksAsync(CancellationToken cancellation)
    {
        _watchedAt = null;
        var marks = await ArchiveObject.ListAsync(store, $"{_group}{ArchiveObject.Marks}/", cancellation);
        (Coverage, _watchedAt) = (ArchiveCoverage.Of(marks), time.GetTimestamp());
    }

    private async Task PruneAsync(ChainWriter writer, long cutoffMs, CancellationToken cancellation)
    {
        if (IsDue(_prunedAt, PruneInterval))
        {
            writer.Unneeded.Clear();
            var objects = await ArchiveObject.ListAsync(store, _group, cancellation);
            // Another cluster's location may be nested in this prefix.
            objects.RemoveAll(found => found.Chain.Group != _group);
            (Coverage, _prunedAt) = (ArchiveCoverage.Of(objects), time.GetTimestamp());
            writer.Unneeded = new(ArchivePruning.Unneeded(objects, cutoffMs));
            var kept = objects.Where(found => found.Chain == writer.Chain).Except(writer.Unneeded).ToList();
            if (writer.FindLoss(kept) is var (start, file))
            {
                (_writer, _lostFromMs) = (null, start.TimeMs);
                throw new IOException(
                    $"objects were removed from {store.Location} ({file}), so the upload starts again");
            }
        }
        for (var count = 0; count < DeletionsPerStep && writer.Unneeded.TryPeek(out var next); count++)
        {
            await store.DeleteAsync(next.Key, cancellation);
            writer.Unneeded.Dequeue();
        }
    }
}

/// <summary>A node's place in an archive.</summary>
/// <param name="Cluster">Differs between clusters that were founded separately.</param>
/// <param name="Group">Its group.</param>
/// <param name="Node">Its name.</param>
public sealed record ArchiveOwner(ulong Cluster, string Group, string Node);
