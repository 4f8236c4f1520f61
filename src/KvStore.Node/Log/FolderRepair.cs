using KvStore.Core;
using KvStore.Core.Log;
using KvStore.Core.Log.Reading;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Lifecycle;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Persisting;
using KvStore.Node.Disk;
using KvStore.Node.Reporting;

namespace KvStore.Node.Log;

// A repair treats the intact records of a damaged folder as messages that arrive late. Salvage says why that is safe.
// 1. Survey. SalvageReader reads past each damaged place, to the next valid record. FolderSurvey notes the identity,
//    the registry, the positions, the promise and the tail.
// 2. Decide. DonorSearch gives DiscardRule its evidence. A snapshot's version vector bounds what its lost blocks
//    contained. Nothing bounds a lost log record, so that needs witnesses: intact voters that have installed an epoch.
//    Without enough witnesses, it needs all voters (RepairPool). With kv.log.accept-damage this step is skipped,
//    and no donor is needed.
// 3. Keep. The files are linked or copied into damaged-N. The file "repairing" names that folder, and is synced before
//    the log is cut at the damage. While it exists, every start begins at step 1, with the kept files.
// 4. Catch up. If the part before the damage is incomplete, or older than the peers' watermark, the replica loads a
//    donor's keyspace instead. It keeps its identity.
// 5. Merge. Salvage applies and logs the records that the keyspace lacks. If they renew values that the donor has
//    freed, a second pass restores those.
// 6. End. A pooled repair first waits for the peers' records. After a sync, "repairing" is deleted, and only then does
//    the replica answer clients.
//
// The damage may have taken the users. So a replica that needs or has a donor refuses administrative commands until it
// has that peer's definitions.

/// <summary>
/// Repairs a damaged data folder. It surveys the intact records, and waits until the <see cref="DiscardRule"/> lets it
/// give up the others. Then it keeps the <see cref="DamagedFiles"/>, lets the replica catch up with a peer, and merges
/// those records into it. Used on the store's turn.
/// </summary>
/// <param name="disk">The data folder.</param>
/// <param name="settings">Its settings.</param>
/// <param name="replica">The replica that the folder is read into.</param>
/// <param name="log">The node's log.</param>
/// <param name="hasContacts">Whether the node knows where to look for other nodes.</param>
internal sealed class FolderRepair(
    IDisk disk, DurabilitySettings settings, Replica replica, RepairLog log, bool hasContacts)
{
    private const string Interrupted = "its repair from the peers was interrupted";

    private readonly DeleteFile _unmark = new(KeepDamagedFiles.Marker);
    private CorruptLogException? _damage;
    private (SalvageReader Reader, FolderSurvey Result)? _survey;
    private DonorSearch? _search;
    private LogTail? _tail;
    private bool _isPooled;
    private bool _keepsOwnKeyspace;

    // The slots that a pooled repair lacked when it last made progress, and when it gives up on them.
    private (int Slots, long DeadlineMs) _lost;
    private bool _wasInterrupted;
    private bool _isMerging;
    private bool _hasUnmarkFailed;

    // The number of log items at the first tick after the merge.
    private long? _mergedItems;

    private Salvage Salvage => replica.Persistence.Salvage;

    private RepairPool Pool => replica.Persistence.Pool;

    private IRepairableDisk Disk => (IRepairableDisk)disk;

    /// <summary>Takes the result of recovery. If true, the log must stay closed until <see cref="OnKept"/>.</summary>
    public bool Begin(LogTail tail, RecoveryReport report)
    {
        _wasInterrupted = disk.Files.Contains(KeepDamagedFiles.Marker, StringComparer.Ordinal);
        if (disk is not IRepairableDisk || !(report.AcceptedDamage || _wasInterrupted))
            return false;
        (_tail, _damage) = (tail, report.DeferredDamage);
        var reader = _wasInterrupted ? OpenKept() : new(disk.Files, disk.Open, replica.Persistence.Folder);
        _survey = (reader, replica.Persistence.CreateSurvey(reader));
        if (!settings.AcceptDamage)
            replica.Persistence.RequireDonor();
        return true;
    }

    /// <summary>Surveys or merges the next part of the files; true if another step should follow at once.</summary>
    /// <exception cref="DataFolderException">The folder cannot be repaired.</exception>
    public bool Step(WriteAheadLog written)
    {
        try
        {
            if (_survey is var (reader, survey))
            {
                if (reader.Step(StartupRecovery.StepBytes, survey))
                    OnSurveyed(reader, survey);
                return _survey is not null;
            }
            if (!_isMerging || !Salvage.IsDue || written.Writer is not { IsFull: false })
                return false;
            Salvage.Step(StartupRecovery.StepBytes, OpenKept);
            _mergedItems = null;
            return Salvage.IsDue;
        }
        catch (Exception error) when (error is IOException or CorruptLogException or OutdatedBuildException)
        {
            throw new DataFolderException($"The data folder {settings.Folder} can't be read: {error.Message}", error);
        }
    }

    public void Hear(PeerMessage message)
    {
        // That peer is still reading its folder.
        if (message is ReplicaStatus { Ready: false, Complete: true })
            _lost = default;
        if (_search is not { } search)
            return;
        search.Hear(message, replica.ElapsedMs);
        LearnUsers(message, search.Donors.Select(static donor => donor.Replica));
        if (message is ReplicaStatus or RegistryUpdate)
            Decide(search);
    }

    /// <summary>Takes the completion of <see cref="KeepDamagedFiles"/>, and returns where the log goes on.</summary>
    /// <exception cref="DataFolderException">The files could not be kept.</exception>
    public LogTail OnKept(Exception? error)
    {
        if (error is not null && !settings.AcceptDamage)
            throw Refusal($"It was not repaired, because its files could not be kept: {error.Message}");
        if (error is null)
            BeginSalvage();
        else
            log.NotKept(error.Message);
        var tail = _tail!;
        (_tail, _isMerging) = (null, error is null);
        return tail;
    }

    /// <summary>Ends the repair if this is the removal of its marker; false for any other request.</summary>
    public bool OnDone(DiskDone done)
    {
        if (!ReferenceEquals(done.Request, _unmark))
            return false;
        if (done.Error is { } error)
        {
            // The next tick tries again. If the replica served, its next start would merge outdated records.
            if (!_hasUnmarkFailed)
                log.NotEnded(error.Message);
            _isMerging = _hasUnmarkFailed = true;
            return true;
        }
        log.Repaired(disk is FileDisk ? DamagedFiles.List(settings.Folder) : [], settings.AcceptDamage);
        if (Salvage.HasLeftovers)
            log.NotMerged();
        Salvage.End();
        return true;
    }

    /// <summary>Gives up an overdue search, or ends a merge whose result is on disk.</summary>
    /// <exception cref="DataFolderException">No peer has turned up, or none has the lost slots.</exception>
    public void Tick(WriteAheadLog written, bool isSnapshotting = false)
    {
        if (replica.ElapsedMs >= _search?.DeadlineMs)
            throw Refusal(
                $"No peer served its database or supplied the damaged part within {DonorSearch.PatienceMs / 1000} s.");
        if (!_isMerging || written.Writer is not { } writer)
            return;
        // The kept files have the same data. Merging such an outdated backup would bring deleted keys back.
        if (replica.Persistence.NeedsDonor && replica.Returns.MustSetAside)
            replica.Returns.CompleteSetAside();
        if (!Salvage.IsMerged)
            return;
        if (Pool.IsAwaited)
        {
            AwaitPool();
            return;
        }
        // Until its successor is complete, the next start would find the damaged snapshot again.
        if (Pool.HasLostBlocks && isSnapshotting)
            return;
        if (writer.ItemsSynced < (_mergedItems ??= written.Awaited))
        {
            // A reservation is synced under every fsync policy.
            replica.Persistence.ExtendClockReservation();
            return;
        }
        _isMerging = false;
        disk.Submit(_unmark);
    }

    /// <summary>Closes the files that it reads, and those of a log that was never opened.</summary>
    public void Stop()
    {
        _survey?.Reader.Dispose();
        Salvage.Close();
        _tail?.File?.Dispose();
        _tail?.Sealed?.Dispose();
    }

    private void BeginSalvage()
    {
        Salvage.Begin(_isPooled);
        if (_keepsOwnKeyspace)
            Pool.KeepOwnKeyspace();
        else
            Pool.AwaitDonor();
    }

    private void AwaitPool()
    {
        Pool.Share();
        _mergedItems = null;
        if (Pool.LostSlots != _lost.Slots)
            _lost = (Pool.LostSlots, replica.ElapsedMs + DonorSearch.PatienceMs);
        if (_lost.Slots > 0 && replica.ElapsedMs >= _lost.DeadlineMs)
            throw Refusal(
                $"No peer supplied the keys of {_lost.Slots} hash slots within {DonorSearch.PatienceMs / 1000} s.");
    }

    private SalvageReader OpenKept()
    {
        var files = Disk.KeptFiles;
        if (files.Count == 0)
        {
            // Release 0.4.0 left the marker empty, and did not need the files again.
            using var marker = disk.Open(KeepDamagedFiles.Marker);
            if (marker.Length > 0 && !settings.AcceptDamage)
                throw new DataFolderException(
                    $"The repair of {settings.Folder} needs the subfolder that the file '{marker.Name}' names. "
                    + "Put it back, or start once with kv.log.accept-damage = on to give up its records.");
            Salvage.HasLeftovers = true;
        }
        return new(files, Disk.OpenKept, replica.Persistence.Folder);
    }

    private void OnSurveyed(SalvageReader reader, FolderSurvey survey)
    {
        reader.Dispose();
        _survey = null;
        survey.Complete();
        Salvage.Prepare(survey);
        if (settings.AcceptDamage)
        {
            KeepFiles();
            return;
        }
        if (_wasInterrupted)
            survey.Follow(replica.Status.Registry);
        if (!hasContacts && survey.Registry.Current.All(entry => entry.ReplicaId == survey.ReplicaId))
            throw Refusal("If this node has peers, start it with one as a seed to repair the folder from them.");
        if (!_wasInterrupted && !Disk.MayKeepDamaged)
            throw Refusal(
                $"It was already repaired {DamagedFiles.MaxFolders} times: check the disk, "
                + "and move the subfolders damaged-* elsewhere to allow another repair.");
        _search = new(survey, replica.Administration.Settings.Name, replica.ElapsedMs)
        {
            OwnPosition = Pool.UsablePosition(survey),
        };
        log.Waiting(settings.Folder, _damage, DonorSearch.PatienceMs);
    }

    private void LearnUsers(PeerMessage message, IEnumerable<IncarnationId> donors)
    {
        switch (message)
        {
            case UsersUpdate update when donors.Contains(update.Replica):
                Salvage.LearnUsers(update.Definitions);
                break;
            case MapUpdate { Definitions: { } theirs } update when donors.Contains(update.Replica):
                Salvage.LearnUsers(theirs);
                break;
            case ReplicaStatus status when donors.Contains(status.Replica):
                if (status.Users == replica.Definitions.Current.Hash)
                    Salvage.LearnUsers(replica.Definitions.Current);
                // A peer with a slot map sends its users only with that.
                else if (status.MapEpoch > 0)
                    replica.Groups.FetchMap(status.Replica);
                break;
            default:
                break;
        }
    }

    private void Decide(DonorSearch search)
    {
        var verdict = DiscardRule.Decide(new Finding.Damage(search.Survivors, Salvage.IsAccepted));
        if (verdict == DiscardVerdict.Keep)
        {
            Salvage.Question = search.Donors.Count == 0 ? null : search.Question;
            return;
        }
        (_search, Salvage.Question) = (null, null);
        // Nothing is lost, so the vote needs no witnesses.
        if (verdict == DiscardVerdict.Covered)
            Salvage.Accept();
        _isPooled = verdict == DiscardVerdict.Pooled;
        _keepsOwnKeyspace = _isPooled && search.IsOwnKeyspaceUsable;
        log.Decided(verdict);
        KeepFiles();
    }

    private void KeepFiles() => disk.Submit(new KeepDamagedFiles(_tail!.File?.Name));

    private DataFolderException Refusal(string reason)
    {
        var finding = _damage?.Finding ?? Interrupted;
        var message = $"The data folder {settings.Folder} is damaged: {finding}. {reason} {Recovery.Advice}";
        return _damage is null ? new(message) : new(message, _damage);
    }
}
