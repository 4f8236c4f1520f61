using KvStore.Core.Backup;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Core.Versioning;

namespace KvStore.Backup.Publishing;

/// <summary>How a backup meets the keys that the cluster has.</summary>
public enum RestoreMode
{
    /// <summary>Only absent keys are written.</summary>
    Missing,

    /// <summary>Strings and members are overwritten.</summary>
    Merge,

    /// <summary>Strings and members are overwritten if their version in the backup is the latest.</summary>
    Newer,
}

/// <summary>
/// Publishes the keys of a verified backup, and counts the outcomes. Expired entries are left out.
/// </summary>
/// <param name="plan">The backup.</param>
/// <param name="nowMs">The node's time.</param>
/// <param name="mode">Selects the writes.</param>
public sealed class Restorer(RestorePlan plan, long nowMs, RestoreMode mode)
{
    private byte[] _name = [];

    /// <summary>Whether keys that clients write during the restore are overwritten too.</summary>
    public bool Overwrites { get; init; }

    /// <summary>Gets temporary files, if a range of the backup is too large for memory.</summary>
    public string Folder { get; init; } = Path.GetTempPath();

    /// <summary>The keys that were written.</summary>
    public long Restored { get; private set; }

    /// <summary>The keys of which the node has the same or a later version.</summary>
    public long Skipped { get; private set; }

    /// <summary>The keys that were left alone, because they exist or a client has written them meanwhile.</summary>
    public KeyTally Kept { get; } = new();

    /// <summary>The keys that had expired.</summary>
    public long Expired { get; private set; }

    /// <summary>The deletions that removed something.</summary>
    public long Deleted { get; private set; }

    /// <summary>The keys so far.</summary>
    public long Done => Math.Min(Restored + Skipped + Kept.Count + Expired, plan.Keys);

    private PublishIf Condition => Overwrites ? PublishIf.Always : mode switch
    {
        RestoreMode.Missing => PublishIf.AbsentAndUnchanged,
        RestoreMode.Merge => PublishIf.Unchanged,
        _ => PublishIf.Uncollected,
    };

    private EntryUse Use => mode switch
    {
        RestoreMode.Missing => EntryUse.Replace,
        RestoreMode.Merge => EntryUse.Merge,
        _ => EntryUse.MergeNewer,
    };

    /// <summary>Writes the keys.</summary>
    /// <param name="publisher">Sends them.</param>
    /// <param name="onProgress">Is called after each key.</param>
    /// <exception cref="BackupException">The node refused a key, or the file has been damaged meanwhile.</exception>
    public async Task RunAsync(KeyPublisher publisher, Func<ValueTask> onProgress)
    {
        ArgumentNullException.ThrowIfNull(publisher);
        ArgumentNullException.ThrowIfNull(onProgress);
        var sent = new Queue<KeyEntries>();
        try
        {
            await foreach (var key in publisher.PublishAsync(ReadKeys(publisher).Select(Stage)))
            {
                Count(sent.Dequeue(), key);
                await onProgress();
            }
        }
        catch (KeyRefusedException error)
        {
            var name = RestorePlan.Shown(error.Name);
            throw new BackupException(
                $"the node refused the key {name} after {Restored} were restored: {error.Reply}");
        }

        StagedKey Stage(KeyEntries entries)
        {
            sent.Enqueue(entries);
            return entries.Stage(Condition, Use, publisher);
        }
    }

    private void Count(KeyEntries entries, StagedKey key)
    {
        if (key.IsKept)
        {
            Kept.Add(key.Name);
            return;
        }
        if (mode != RestoreMode.Missing)
            Deleted += Enumerable.Range(entries.DeletionsAt, entries.Deletions).Count(key.HadEffect);
        if (entries.Count == 0)
            return;
        if (mode != RestoreMode.Newer || Enumerable.Range(0, entries.Count).Any(key.HadEffect))
            Restored++;
        else
            Skipped++;
    }

    private IEnumerable<KeyEntries> ReadKeys(KeyPublisher publisher)
    {
        foreach (var entries in ReadRanges().SelectMany(range => KeyGroups.Of(range, Folder, publisher, nowMs)))
        {
            if (entries.Count + entries.Deletions > 0)
                yield return entries;
            else
                Expired++;
        }
    }

    // Each range as soon as the file has no more of it.
    private IEnumerable<Records> ReadRanges()
    {
        using var ranges = new Spool(Folder) { BufferBytes = KeyBatches.MaxWeight };
        foreach (var (name, version) in plan.Deletions)
            ranges.Add(RestorePlan.RangeOf(name), new EntryRecord(RecordKind.Deleted, version, default, 0, name, []));
        plan.File.Rewind();
        for (var entry = 1L; ReadEntry(ranges) is { } range; entry++)
        {
            if (entry < plan.EndOfRange[range])
                continue;
            yield return ranges.Read(range);
            ranges.Discard(range);
        }
        for (var range = 0; range < RangeSet.Ranges; range++)
            yield return ranges.Read(range);
    }

    // Returns the entry's range; null at the end of the file.
    private int? ReadEntry(Spool ranges)
    {
        if (!plan.File.TryRead(out var record))
            return null;
        var range = RestorePlan.RangeOf(record.Key);
        var name = BackupKeys.StorageKeyOf(record.Key, plan.Encoding, ref _name);
        var value = RestorePlan.HasExpired(record, nowMs) ? [] : record.Value;
        var kept = new EntryRecord(record.Kind, record.Version, VersionStamp.None, record.ExpiresAtMs, name, value);
        ranges.Add(range, kept);
        return range;
    }
}
