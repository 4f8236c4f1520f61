using KvStore.Core.Log;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Node.Disk;
using KvStore.Node.Reporting;

namespace KvStore.Node.Log;

/// <summary>
/// Repairs a damaged data folder from the peers. It changes no file until a peer serves the folder's database. Then it
/// keeps the <see cref="DamagedFiles"/>, and the node goes on as if an operator had accepted the damage, except that
/// it cannot be the first to serve. Used on the store's turn.
/// </summary>
/// <param name="disk">The data folder.</param>
/// <param name="settings">Its settings.</param>
/// <param name="replica">The replica that the folder is read into.</param>
/// <param name="log">The node's log.</param>
/// <param name="hasContacts">Whether the node knows where to look for other nodes.</param>
internal sealed class FolderRepair(
    IDisk disk, DurabilitySettings settings, Replica replica, RepairLog log, bool hasContacts)
{
    private const string Interrupted = "its repair from the peers was interrupted. "
        + "To use the data that it has so far, start once with kv.log.accept-damage = on.";

    private CorruptLogException? _damage;
    private DonorSearch? _search;
    private LogTail? _tail;
    private bool _isMarked;

    // The number of log items at the moment when the replica had caught up.
    private long? _caughtUpItems;

    /// <summary>Takes the result of recovery. If true, the log must stay closed until <see cref="OnKept"/>.</summary>
    /// <exception cref="DataFolderException">The folder is damaged, and cannot be repaired.</exception>
    public bool Begin(LogTail tail, CorruptLogException? damage)
    {
        _isMarked = disk.Files.Contains(KeepDamagedFiles.Marker, StringComparer.Ordinal);
        if (settings.AcceptDamage || (damage is null && !_isMarked))
            return false;
        (_tail, _damage) = (tail, damage);
        var registry = replica.Status.Registry;
        if (!hasContacts && registry.Current.All(entry => entry.ReplicaId == replica.Status.ReplicaId))
            throw Refusal("If this node has peers, start it with one as a seed to repair the folder from them.");
        if (!_isMarked && disk is not IRepairableDisk { MayKeepDamaged: true })
            throw Refusal(
                $"It was already repaired {DamagedFiles.MaxFolders} times: check the disk, "
                + "and delete the subfolders damaged-* to allow another repair.");
        replica.Persistence.RequireDonor();
        _search = new(replica.Persistence.Folder, registry.Generation, replica.ElapsedMs);
        log.Waiting(settings.Folder, damage, DonorSearch.PatienceMs);
        return true;
    }

    public void Hear(PeerMessage message)
    {
        _search?.Hear(message, replica.ElapsedMs);
        if (_search?.Donor is not { } donor)
            return;
        _search = null;
        log.Found(donor);
        disk.Submit(new KeepDamagedFiles(_tail!.File?.Name));
    }

    /// <summary>Takes the completion of <see cref="KeepDamagedFiles"/>, and returns where the log goes on.</summary>
    /// <exception cref="DataFolderException">The files could not be kept.</exception>
    public LogTail OnKept(Exception? error)
    {
        if (error is not null)
            throw Refusal($"It was not repaired, because its files could not be kept: {error.Message}");
        var tail = _tail!;
        (_tail, _isMarked) = (null, true);
        return tail;
    }

    /// <summary>Gives up an overdue search, or ends a repair whose result is on disk.</summary>
    /// <exception cref="DataFolderException">No peer has turned up.</exception>
    public void Tick(WriteAheadLog written)
    {
        if (replica.ElapsedMs >= _search?.DeadlineMs)
            throw Refusal(
                $"No peer served its database within {DonorSearch.PatienceMs / 1000} s; "
                + "if one does at the next start, the folder is repaired from it.");
        if (!_isMarked || written.Writer is not { } writer)
            return;
        // The kept files have the same data. Merging such an outdated backup would bring deleted keys back.
        if (replica.Persistence.NeedsDonor && replica.Returns.MustSetAside)
            replica.Returns.CompleteSetAside();
        if (!replica.Ready)
            return;
        if (writer.ItemsSynced < (_caughtUpItems ??= written.Awaited))
        {
            // A reservation is synced under every fsync policy.
            replica.Persistence.ExtendClockReservation();
            return;
        }
        _isMarked = false;
        disk.Submit(new DeleteFile(KeepDamagedFiles.Marker));
        if (!settings.AcceptDamage)
            log.Repaired(disk is FileDisk ? DamagedFiles.List(settings.Folder) : []);
    }

    /// <summary>Closes the files of a log that was never opened.</summary>
    public void Stop()
    {
        _tail?.File?.Dispose();
        _tail?.Sealed?.Dispose();
    }

    private DataFolderException Refusal(string reason)
    {
        var message = $"The data folder {settings.Folder} is damaged: {_damage?.Message ?? Interrupted} {reason}";
        return _damage is null ? new(message) : new(message, _damage);
    }
}
