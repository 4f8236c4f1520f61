using KvStore.Commands.Views.Health;
using KvStore.Core.Backup;
using KvStore.Core.Log;
using KvStore.Core.Replication;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Returning;
using KvStore.Node.Polling;
using KvStore.Node.Reporting;
using KvStore.Serving.Views;

namespace KvStore.Node.Log;

/// <summary>
/// The backups in which a node keeps the contents that it discards for a rebuild. It writes one when the replica asks
/// for it, retries until that succeeds, and reports those in the data folder until an operator removes them. It never
/// deletes one. Used on the store's turn.
/// </summary>
internal sealed class SetAsideBackups(
    IDisk disk, string folder, Replica replica, SetAsideLog log, IActorRef store)
{
    /// <summary>A record of the last merge, with the writes that lost. Nothing needs to be done about it.</summary>
    public const string MergedName = "merged" + BackupFormat.Extension;

    private const string Prefix = "set-aside-";

    /// <summary>How often a failed backup is retried, and the folder is listed while it has backups.</summary>
    private const long IntervalMs = 5_000;

    /// <summary>The record of a merge may take this part of the space that the next snapshot leaves.</summary>
    private const int RecordPart = 4;

    private readonly Reminder _nextStep = new(store, SetAsideStep.Instance);
    private SetAsideWriter? _writer;
    private CreateFile? _marker;
    private IReadOnlyList<string> _files = [];
    private long _retryAtMs;
    private long? _listAtMs = 0;

    /// <summary>The paths of the backups in the data folder.</summary>
    public IReadOnlyList<string> Paths { get; private set; } = [];

    /// <summary>The cause and remedy of each.</summary>
    public IReadOnlyList<Concern> Concerns => Paths.Count == 0 ? [] : [.. Paths.Select(ConcernOf)];

    /// <summary>Why the last attempt failed; null if it did not.</summary>
    public string? Failure { get; private set; }

    /// <summary>Whether a file of the data folder is such a backup.</summary>
    public static bool IsBackup(string name) =>
        name.StartsWith(Prefix, StringComparison.Ordinal)
            && name.EndsWith(BackupFormat.Extension, StringComparison.Ordinal);

    /// <summary>Starts a backup that is due, and notices those that were removed.</summary>
    public void Tick()
    {
        if (replica.ElapsedMs >= _listAtMs)
        {
            List();
            log.Remind(Concerns);
        }
        log.ReturnWaits(replica.Returns.ReadFailure);
        if (_writer is not null || replica.ElapsedMs < _retryAtMs)
            return;
        if (replica.Returns.MustSetAside)
            SetAside();
        else if (replica.Returns.UnsavedReturn is { } held)
            Save(held);
    }

    /// <summary>Writes the next part of the backup.</summary>
    public void Step()
    {
        _writer?.Step();
        Continue();
    }

    /// <summary>Takes a completion of the disk; false if it is another writer's.</summary>
    public bool OnDone(DiskDone done)
    {
        if (ReferenceEquals(done.Request, _marker))
            done.File?.Dispose();
        else if (_writer?.OnDone(done) != true)
            return false;
        Continue();
        return true;
    }

    /// <summary>Appends its fields to the section <c>persistence</c>.</summary>
    public void AppendInfo(InfoText info)
    {
        info.Field("set_aside_backups", Paths.Count);
        for (var i = 0; i < Paths.Count; i++)
        {
            info.Field($"set_aside_backup{i}", Paths[i]);
            info.Field($"set_aside_cause{i}", CauseOf(Paths[i]).Name);
        }
        info.Field("set_aside_error", Failure ?? "");
    }

    // The forgotten id itself may name the backup of an earlier rebuild.
    private static string NameOf(ReturnItem item) => item.Obstacle == MergeObstacle.None
        ? MergedName
        : $"{Prefix}{~item.Id.Value:x16}{BackupFormat.Extension}";

    // A mere record must not take the space that the data needs.
    private void Save(HeldReturn held)
    {
        var name = NameOf(held.Item);
        if (name == MergedName && held.Bytes > replica.Data.Writes.Disk.Own.WriteBytes / RecordPart)
        {
            replica.Returns.Release(held);
            log.Merged(Path.Combine(folder, name), entries: 0, "the disk has too little free space");
            return;
        }
        Begin(name, SetAsideCause.Of(held.Item.Obstacle), held);
    }

    // Every rebuild has a new replica id, and gets no writes until it loads. So a backup of this name is from before a
    // restart, and may have values that a wrong clock has expired since. The start has synced the folder.
    private void SetAside()
    {
        var surplus = replica.Returns.SurplusId;
        var name = $"{Prefix}{surplus ?? replica.Status.ReplicaId.Value:x16}{BackupFormat.Extension}";
        var cause = surplus is null ? SetAsideCause.Of(replica.Administration.RebuildCause) : SetAsideCause.Surplus;
        List();
        if (Failure is null && Paths.Contains(Path.Combine(folder, name), StringComparer.Ordinal))
            replica.Returns.CompleteSetAside();
        else
            Begin(name, cause, held: null);
    }

    // The cause comes first, so that a restart finds it. If it can't be stored, the remedy is the cautious one.
    private void Begin(string name, SetAsideCause cause, HeldReturn? held)
    {
        if (IsBackup(name))
            disk.Submit(_marker = new(cause.MarkerOf(name), ReadOnlyMemory<byte>.Empty, ReserveBytes: 0));
        _writer = new(disk, replica, name, held);
    }

    private SetAsideCause CauseOf(string path) => SetAsideCause.Find(Path.GetFileName(path), _files);

    private Concern ConcernOf(string path) =>
        CauseOf(path).ToConcern(path, replica.Administration.Gateway, replica.Groups.IsActive);

    private void Continue()
    {
        if (_writer is { CanStep: true })
        {
            _nextStep.TellAtEndOfRound();
        }
        else if (_writer is { Name: MergedName } merged && (merged.IsPublished || merged.Error is not null))
        {
            _writer = null;
            replica.Returns.Release(merged.Held!);
            log.Merged(Path.Combine(folder, MergedName), merged.Entries, merged.Error?.Message);
        }
        else if (_writer is { Error: { } error })
        {
            if (Failure is null)
                log.Failed(error.Message);
            (_writer, Failure, _retryAtMs) = (null, error.Message, replica.ElapsedMs + IntervalMs);
        }
        else if (_writer is { IsPublished: true } written)
        {
            (_writer, Failure) = (null, null);
            if (written.Held is { } held)
                replica.Returns.Release(held);
            else
                replica.Returns.CompleteSetAside();
            List();
            var path = Path.Combine(folder, written.Name);
            log.Written(path, written.Entries, ConcernOf(path), written.Held?.Item.Obstacle);
        }
    }

    private void List()
    {
        _listAtMs = replica.ElapsedMs + IntervalMs;
        try
        {
            _files = disk.Files;
            Paths = [.. _files.Where(IsBackup).Select(name => Path.Combine(folder, name))];
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The last list stands until the next attempt; the log reports a folder that is really unusable.
            return;
        }
        var orphans = _files.Where(name =>
            SetAsideCause.BackupOf(name) is { } backup && !_files.Contains(backup, StringComparer.Ordinal)).ToList();
        if (Paths.Count + orphans.Count == 0)
            _listAtMs = null;
        // Until then, a cause may still get its backup.
        if (replica.Ready && _writer is null && replica.Returns.UnsavedReturn is null)
            orphans.ForEach(name => disk.Submit(new DeleteFile(name)));
    }
}
