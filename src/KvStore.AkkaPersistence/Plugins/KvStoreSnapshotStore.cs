using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Snapshot;

namespace KvStore.AkkaPersistence;

/// <summary>The snapshot plugin. Akka creates it by the name in <c>reference.conf</c>.</summary>
internal sealed class KvStoreSnapshotStore : SnapshotStore
{
    private readonly RecordCodec _codec = new((ExtendedActorSystem)Context.System);
    private readonly OperationOrder _order = new();
    private readonly Store _store;
    private readonly SnapshotTable _snapshots;

    // By identity, to tell Akka's clean-up from an actor's deletion. Weak, because an open breaker skips the clean-up.
    private readonly ConditionalWeakTable<SnapshotMetadata, SaveSnapshotFailure> _failedSaves = [];

    public KvStoreSnapshotStore(Config config)
    {
        _store = new Store(Context.System, config);
        _snapshots = new SnapshotTable(_store);
    }

    protected override async Task<SelectedSnapshot?> LoadAsync(
        string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken)
    {
        var found = await _order
            .RunAsync(persistenceId, () => _snapshots.LoadAsync(persistenceId, criteria, cancellationToken))
            .ConfigureAwait(false);
        return found is var (metadata, record) ? new(metadata, _codec.DecodeSnapshot(record)) : null;
    }

    protected override async Task SaveAsync(
        SnapshotMetadata metadata, object snapshot, CancellationToken cancellationToken)
    {
        var record = _codec.EncodeSnapshot(snapshot);
        await _order.RunAsync(metadata.PersistenceId, () => _snapshots.SaveAsync(metadata, record, cancellationToken))
            .ConfigureAwait(false);
    }

    protected override bool ReceivePluginInternal(object message)
    {
        if (message is not SaveSnapshotFailure failure)
            return false;
        _failedSaves.AddOrUpdate(failure.Metadata, failure);
        return true;
    }

    protected override Task DeleteAsync(SnapshotMetadata metadata, CancellationToken cancellationToken)
    {
        // Akka deletes after a failed save, to remove a partial snapshot. Ours are atomic: the stored one is the
        // earlier snapshot of that number or its whole replacement, and the events before it may be gone.
        if (_failedSaves.Remove(metadata))
            return Task.CompletedTask;
        // An actor's DeleteSnapshot gives no timestamp.
        var latest = metadata.Timestamp == DateTime.MinValue ? DateTime.MaxValue : metadata.Timestamp;
        var criteria = new SnapshotSelectionCriteria(metadata.SequenceNr, latest, metadata.SequenceNr);
        return DeleteAsync(metadata.PersistenceId, criteria, cancellationToken);
    }

    protected override Task DeleteAsync(
        string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken) =>
        _order.RunAsync(persistenceId, () => _snapshots.DeleteAsync(persistenceId, criteria, cancellationToken));

    protected override void PostStop()
    {
        _store.Dispose();
        base.PostStop();
    }
}
