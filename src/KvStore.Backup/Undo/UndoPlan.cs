using KvStore.Backup.Publishing;

namespace KvStore.Backup.Undo;

/// <summary>The writes that take a cluster back to a moment. They get new versions, as a client's writes do.</summary>
public sealed class UndoPlan : IDisposable
{
    private readonly UndoMode _mode;
    private long _keptFromDeletion;

    private UndoPlan(KeyDifference keys, UndoMode mode) => (Keys, _mode) = (keys, mode);

    /// <summary>How the keys differ.</summary>
    public KeyDifference Keys { get; }

    /// <summary>The keys that the plan would have written or deleted, but that a client has written first.</summary>
    public KeyTally Skipped { get; } = new();

    /// <summary>The keys that are written.</summary>
    public long Restored => Keys.Restored - (Skipped.Count - _keptFromDeletion);

    /// <summary>The keys that are deleted.</summary>
    public long Deleted => Keys.Deleted - _keptFromDeletion;

    /// <summary>The moment's function libraries that are missing or different now.</summary>
    public IReadOnlyList<byte[]> Libraries { get; private init; } = [];

    /// <summary>The moment's search indexes and aliases that are missing or different now.</summary>
    public IReadOnlyList<byte[]> Indexes { get; private init; } = [];

    /// <summary>Takes a backup of the cluster, and compares it with the moment. It changes nothing.</summary>
    /// <param name="moment">The data of the moment.</param>
    /// <param name="cluster">The nodes.</param>
    /// <param name="mode">Selects the writes.</param>
    /// <param name="nowMs">The node's time.</param>
    /// <param name="ownerOf">Gives the group of a range's unpinned keys; null if there is only one group.</param>
    /// <param name="warn">Is told each risk, which is then accepted; null to refuse risks.</param>
    /// <exception cref="BackupException">The moment or the present is uncertain, or the keys do not fit.</exception>
    public static async Task<UndoPlan> MakeAsync(
        MomentCopy moment, BackupCluster cluster, UndoMode mode, long nowMs, Func<int, string>? ownerOf = null,
        Action<string>? warn = null)
    {
        ArgumentNullException.ThrowIfNull(moment);
        // The moment's warnings have its doubt already.
        if (moment.Doubt is not null && mode != UndoMode.Missing && warn is null)
            Refuse(moment.Doubt);
        warn ??= Refuse;
        var path = Path.Combine(moment.Folder, Path.GetRandomFileName());
        using (var run = new BackupRun(cluster, nowMs) { Report = text => moment.Report($"reading the keys: {text}") })
        {
            await BackupFile.WriteAsync(path, run, CancellationToken.None);
            // A key that only seems to be missing would be overwritten, and one that seems unchanged be skipped.
            if (run.Staleness is { } doubt)
                warn($"it is not certain which keys differ: {doubt}");
        }
        using var present = new BackupReader(path);
        var keys = new KeyDifference(moment.Folder, mode, nowMs);
        try
        {
            var past = moment.Plan.File;
            await MomentCopy.OffThePoolAsync(() => keys.Compare(past, present, moment.Filter, ownerOf, moment.Report));
            if (await keys.Growth.FindExcessAsync(cluster) is { } excess)
                warn(excess);
            return new(keys, mode)
            {
                Libraries = Except(past.Libraries, present.Libraries),
                Indexes = Except(past.Indexes, present.Indexes),
            };
        }
        catch
        {
            keys.Dispose();
            throw;
        }
    }

    /// <summary>Writes and deletes the keys, each whole or not at all.</summary>
    /// <param name="publisher">Was opened before the plan was made. Keys that were written since are skipped.</param>
    /// <param name="overwrites">Whether they are overwritten instead.</param>
    /// <param name="report">Is told the progress, in words.</param>
    /// <exception cref="BackupException">The node refused a key.</exception>
    public async Task WriteKeysAsync(KeyPublisher publisher, bool overwrites, Action<string> report)
    {
        ArgumentNullException.ThrowIfNull(publisher);
        ArgumentNullException.ThrowIfNull(report);
        var condition = _mode == UndoMode.Missing ? PublishIf.AbsentAndUnchanged
            : overwrites ? PublishIf.Always
            : PublishIf.Unchanged;
        var done = 0L;
        await foreach (var key in publisher.PublishAsync(
            Keys.Steps(publisher).Select(entries => entries.Stage(condition, EntryUse.Replace, publisher))))
        {
            if (done++ % KeyPublisher.CommandsAtOnce == 0)
                report($"writing: {done} of {Keys.Restored + Keys.Deleted} keys");
            if (!key.IsKept)
                continue;
            Skipped.Add(key.Name);
            _keptFromDeletion += done <= Keys.Deleted ? 1 : 0;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => Keys.Dispose();

    private static void Refuse(string risk) =>
        throw new BackupException($"nothing was changed: {risk}; kv restore --force accepts the risk");

    private static byte[][] Except(IReadOnlyList<byte[]> past, IReadOnlyList<byte[]> present) =>
        [.. past.Where(bytes => !present.Any(other => other.AsSpan().SequenceEqual(bytes)))];
}
