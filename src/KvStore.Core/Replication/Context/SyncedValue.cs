namespace KvStore.Core.Replication.Context;

/// <summary>The steps of a sync, which <see cref="Durability"/> reports to each <see cref="SyncedValue{T}"/>.</summary>
internal interface ISyncedValue
{
    void SyncStarting();

    void SyncDone();

    void SyncRecorded();

    void SyncClaimed();
}

/// <summary>Follows a logged value to the disk. A sync covers only the value that was written when it began.</summary>
/// <param name="initial">The value of an empty log.</param>
/// <param name="hasLog">Without a log, a value counts as synced and claimed at once.</param>
internal sealed class SyncedValue<T>(T initial, bool hasLog) : ISyncedValue
{
    private T _syncing = initial;
    private T _synced = initial;
    private T _recorded = initial;
    private T _claimed = initial;

    /// <summary>The last value that was given to the log.</summary>
    public T Written { get; set; } = initial;

    /// <summary>The last value on disk.</summary>
    public T Synced => hasLog ? _synced : Written;

    /// <summary>The last value whose sync the log has marked, so that recovery would notice its loss.</summary>
    public T Recorded => hasLog ? _recorded : Written;

    /// <summary>The last value whose sync is itself recorded on disk, so that recovery would detect its loss.</summary>
    public T Claimed => hasLog ? _claimed : Written;

    /// <summary>Replaces the value at every step, so that a sync in flight does not bring an old one back.</summary>
    public void Reset(T value) => Written = _syncing = _synced = _recorded = _claimed = value;

    void ISyncedValue.SyncStarting() => _syncing = Written;

    void ISyncedValue.SyncDone() => _synced = _syncing;

    void ISyncedValue.SyncRecorded() => _recorded = _synced;

    void ISyncedValue.SyncClaimed() => _claimed = _synced;
}
