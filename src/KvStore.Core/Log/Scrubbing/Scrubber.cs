namespace KvStore.Core.Log.Scrubbing;

/// <summary>
/// Checks what recovery would read, while the data is still in memory. After a finding, the log moves to a new segment
/// and the owner takes a snapshot, which replaces all earlier files.
/// </summary>
/// <remarks>Only a published snapshot deletes such files. It also ends the pass, so none seems to be missing.</remarks>
/// <param name="disk">Runs the checks; its completions come to <see cref="OnDone"/>.</param>
/// <param name="log">The open log.</param>
/// <param name="snapshots">The writer of its snapshots.</param>
/// <param name="intervalMs">The time between the starts of two passes; 0 for none.</param>
public sealed class Scrubber(IDisk disk, LogWriter log, SnapshotWriter snapshots, long intervalMs)
{
    /// <summary>With <see cref="SliceBytes"/>, this limits reading to 2.5 MiB a second.</summary>
    internal const long SliceIntervalMs = 100;

    private (IEnumerator<FileCheck> Files, long Snapshot)? _pass;
    private bool _isReading;
    private bool _hasLastOpenFailed;
    private long? _passAtMs;
    private long _lastSlice;

    // The last segment that the snapshot must replace; null until the log has agreed to leave it.
    private long? _retired;

    /// <summary>The passes that have ended.</summary>
    public long Passes { get; private set; }

    /// <summary>The bytes that were checked.</summary>
    public long CheckedBytes { get; private set; }

    /// <summary>The passes that found damage.</summary>
    public long Findings { get; private set; }

    /// <summary>The file, offset and kind of the last finding; null for none.</summary>
    public string? LastDamage { get; private set; }

    /// <summary>The file of the last finding; null for none.</summary>
    public string? DamagedFile { get; private set; }

    /// <summary>True from a finding until a snapshot has replaced the files.</summary>
    public bool IsDamaged { get; private set; }

    /// <summary>Why the last file could not be opened, if no snapshot would help; otherwise null.</summary>
    public string? Error { get; private set; }

    /// <summary>True after a <see cref="Tick"/> if a snapshot that begins now would replace the damage.</summary>
    public bool NeedsSnapshot => log.Written.Segment > _retired;

    /// <summary>A sync of the log may have to wait for one read of this size.</summary>
    internal int SliceBytes { get; init; } = 256 * 1024;

    /// <summary>Does the step that is due, at a monotonic time.</summary>
    public void Tick(long nowMs)
    {
        // Recovery has just read everything.
        _passAtMs ??= nowMs + intervalMs;
        if (IsDamaged)
        {
            _retired ??= log.RetireSegment();
            if (snapshots.Published.FirstSegment > _retired)
                (IsDamaged, _retired) = (false, null);
        }
        else if (_pass is null && intervalMs > 0 && nowMs >= _passAtMs && log.CanWrite)
        {
            var number = snapshots.Published.Number;
            (_pass, _passAtMs) = ((FilesFrom(number).GetEnumerator(), number), nowMs + intervalMs);
            _pass.Value.Files.MoveNext();
        }
        else if (_pass is { } pass && !_isReading && nowMs / SliceIntervalMs > _lastSlice)
        {
            (_isReading, _lastSlice) = (true, nowMs / SliceIntervalMs);
            disk.Submit(pass.Files.Current);
        }
    }

    /// <summary>Takes a finding, which may be another reader's.</summary>
    public void Report(string? file, string damage) =>
        (IsDamaged, DamagedFile, LastDamage, Findings, _retired) = (true, file, damage, Findings + 1, null);

    /// <summary>Takes a completion; false if it is another's.</summary>
    public bool OnDone(DiskDone done)
    {
        ArgumentNullException.ThrowIfNull(done);
        if (done.Request is not FileCheck check || _pass is not var (files, snapshot))
            return false;
        (_isReading, Error) = (false, done.Error?.Message);
        CheckedBytes += check.LastSliceBytes;
        var isReplaced = snapshots.Published.Number != snapshot;
        // If the replacement can't be opened either, further snapshots would not help.
        if (check.CannotOpen && _hasLastOpenFailed)
            Error = check.Damage;
        else if (check.Damage is { } damage && !isReplaced)
            Report(check.Name, damage);
        _hasLastOpenFailed = check.CannotOpen;
        if (isReplaced || check.Damage is not null || (check.IsOver && !files.MoveNext()))
            (_pass, Passes) = (null, Passes + 1);
        return true;
    }

    // Goes backwards, because each header says where the segment before it ends.
    private IEnumerable<FileCheck> FilesFrom(long snapshot)
    {
        var start = new LogPosition(1, LogHeader.Size);
        if (snapshot > 0)
        {
            var check = new FileCheck(LogFileKind.Snapshot, snapshot, log.Replica, SliceBytes);
            yield return check;
            start = check.Header!.Value.Before;
        }
        if (log.Spare is { } spare)
            yield return Segment(new(spare.Segment, LogHeader.Size), spare.SizeBytes);
        for (var (end, minLength) = (log.Synced, log.ReservedBytes); end.Segment >= start.Segment;)
        {
            var check = Segment(end, minLength);
            yield return check;
            (end, minLength) = (check.Header!.Value.Before, 0);
        }

        FileCheck Segment(LogPosition upTo, long length) =>
            new(LogFileKind.Segment, upTo.Segment, log.Replica, SliceBytes)
            {
                // A power cut may have taken what the snapshot covers.
                Offset = upTo.Segment == start.Segment ? start.Offset : LogHeader.Size,
                End = upTo.Offset > 0 ? upTo.Offset : long.MaxValue,
                MinLength = length,
            };
    }
}
