using KvStore.Commands.Views;
using KvStore.Core.Log;
using KvStore.Core.Log.Scrubbing;
using KvStore.Core.Replication;
using KvStore.Node.Disk;
using KvStore.Node.Reporting;
using KvStore.Serving.Views;

namespace KvStore.Node.Log;

/// <summary>Runs the <see cref="Scrubber"/> while the replica serves, and takes the snapshots that it needs.</summary>
internal sealed class BackgroundScrub(
    Scrubber scrubber, Snapshotter snapshots, Replica replica, OperatorLog log, ArchiveLink archive)
{
    private bool _wasDamaged;

    public ScrubInfo Info =>
        new(scrubber.Passes, scrubber.CheckedBytes, scrubber.Findings, scrubber.IsDamaged, scrubber.LastDamage);

    /// <summary>Whether a file is of no use as history. A damaged segment is, up to its damage.</summary>
    public bool IsUseless(string file) => file == scrubber.DamagedFile && LogFormat.TrySnapshot(file, out _);

    public void Tick()
    {
        if (!replica.Ready)
            return;
        if (archive.TakeDamage() is { } damage)
            Report(damage.File, damage.Message);
        if (replica.Cold.TakeFinding() is var (file, failure))
            Report(file, failure);
        scrubber.Tick(replica.ElapsedMs);
        // The schedule retries a failed snapshot, with a backoff. One would fail while a cold value is unreadable.
        if (scrubber.NeedsSnapshot && snapshots is { IsBusy: false, Error: null } && replica.Cold.Damaged == 0)
            snapshots.Request();
        if (scrubber.IsDamaged && !_wasDamaged)
            log.FileDamaged(scrubber.LastDamage!);
        else if (_wasDamaged && !scrubber.IsDamaged)
            log.FileReplaced();
        _wasDamaged = scrubber.IsDamaged;
    }

    public bool OnDone(DiskDone done) => scrubber.OnDone(done);

    public void AppendInfo(InfoText info)
    {
        info.Field("scrub_passes", scrubber.Passes);
        info.Field("scrub_checked_bytes", scrubber.CheckedBytes);
        info.Field("scrub_findings", scrubber.Findings);
        info.Field("scrub_damaged", scrubber.IsDamaged ? 1 : 0);
        info.Field("scrub_last_damage", scrubber.LastDamage ?? "");
        info.Field("scrub_error", scrubber.Error ?? "");
    }

    private void Report(string file, string damage)
    {
        if (file != scrubber.DamagedFile)
            scrubber.Report(file, damage);
    }
}
