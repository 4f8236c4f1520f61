namespace KvStore.Core.Replication.Context;

/// <summary>
/// A voter votes for writes that it has logged but not synced. They survive its process, but not a power cut. So its
/// log names the machine's boot, and a process that finds another one there is in doubt: it may lack writes that were
/// acknowledged with its vote. The doubt outlives the process, because the item stays until it ends.
/// </summary>
internal sealed class UnsyncedVotes(ReplicaContext context)
{
    private const ulong AllSynced = 0;

    private readonly SyncedValue<ulong> _logged = context.Durability.Track(AllSynced);

    /// <summary>The machine's current boot. Where the system does not tell it, each process counts as one.</summary>
    public ulong Boot { get; set => field = value == 0 ? field : value; } = context.Identity.Incarnation.Value;

    public bool IsInDoubt => _logged.Written != AllSynced && _logged.Written != Boot;

    /// <summary>True if a power cut would leave this replica in doubt, so that it may vote ahead of its disk.</summary>
    public bool AreAllowed => _logged.Written != AllSynced && _logged.Synced != AllSynced;

    public bool AwaitsSync => _logged.Written != AllSynced && _logged.Synced == AllSynced;

    /// <summary>The item that a snapshot needs; null for none.</summary>
    public BootItem? Item => _logged.Written == AllSynced ? null : new(_logged.Written);

    public void Allow()
    {
        if (_logged.Written == AllSynced)
            Log(Boot);
    }

    /// <summary>The log has all that this replica can have voted for.</summary>
    public void EndDoubt()
    {
        if (IsInDoubt)
            Log(Boot);
    }

    /// <summary>The replica votes no more, and its log is about to be synced.</summary>
    public void OnCleanStop()
    {
        if (_logged.Written == Boot)
            Log(AllSynced);
    }

    // A killed process may not have synced it.
    public void Restore(BootItem item) => _logged.Written = item.Boot;

    private void Log(ulong boot)
    {
        _logged.Written = boot;
        context.Outbox.Persist(new BootItem(boot));
    }
}
