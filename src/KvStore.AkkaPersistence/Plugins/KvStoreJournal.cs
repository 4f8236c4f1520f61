using System.Collections.Immutable;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace KvStore.AkkaPersistence;

/// <summary>The journal plugin. Akka creates it by the name in <c>reference.conf</c>.</summary>
internal sealed class KvStoreJournal : AsyncWriteJournal
{
    private readonly RecordCodec _codec = new((ExtendedActorSystem)Context.System);
    private readonly OperationOrder _order = new();
    private readonly Store _store;
    private readonly EventTable _events;

    public KvStoreJournal(Config config)
    {
        _store = new Store(Context.System, config);
        _events = new EventTable(_store) { AllowsLateStart = config.GetBoolean(EventTable.LateStartSetting) };
    }

    public override Task<long> ReadHighestSequenceNrAsync(
        string persistenceId, long fromSequenceNr, CancellationToken cancellationToken) =>
        _order.RunAsync(persistenceId, () => _events.ReadHighestAsync(persistenceId, cancellationToken));

    public override async Task ReplayMessagesAsync(
        IActorContext context,
        string persistenceId,
        long fromSequenceNr,
        long toSequenceNr,
        long max,
        Action<IPersistentRepresentation> recoveryCallback)
    {
        var (after, count) = (Math.Max(fromSequenceNr, 1) - 1, 0L);
        while (after < toSequenceNr && count < max)
        {
            var page = await _events.ReadAsync(persistenceId, after, toSequenceNr).ConfigureAwait(false);
            var deleted = page.Through - page.Items.Count;
            if (deleted > after && count > 0)
                throw new InvalidOperationException($"Events of '{persistenceId}' were deleted during its recovery.");
            // Akka allows deleting past a snapshot, which looks the same as a deletion since the snapshot was loaded.
            if (deleted > after)
            {
                _store.Log.Warning(
                    "'{0}' recovers without events {1} to {2}, which are deleted and not covered by its snapshot.",
                    persistenceId,
                    after + 1,
                    Math.Min(deleted, toSequenceNr));
            }
            foreach (var message in page.Items.Select(_codec.DecodeEvent).OfType<Persistent>())
            {
                recoveryCallback(message);
                if (++count == max)
                    break;
            }
            after = page.Through;
        }
    }

    protected override async Task<IImmutableList<Exception?>> WriteMessagesAsync(
        IEnumerable<AtomicWrite> messages, CancellationToken cancellationToken)
    {
        var batches = new List<WriteBatch>();
        var rejections = ImmutableList.CreateBuilder<Exception?>();
        foreach (var write in messages)
        {
            if (batches.Count == 0 || !batches[^1].CanTake(write))
                batches.Add(new WriteBatch(write.PersistenceId, write.LowestSequenceNr));
            rejections.Add(batches[^1].Add(write, _codec));
        }
        // Akka sends the writes of one actor in a call.
        if (batches.Count > 0)
            await _order.RunAsync(batches[0].Id, () => AppendAsync(batches, cancellationToken)).ConfigureAwait(false);
        return rejections.ToImmutable();
    }

    protected override async Task DeleteMessagesToAsync(
        string persistenceId, long toSequenceNr, CancellationToken cancellationToken)
    {
        // The end is fixed first, so that a repeated or delayed step spares later events.
        var highest = await ReadHighestSequenceNrAsync(persistenceId, 0, cancellationToken).ConfigureAwait(false);
        await _events.DeleteAsync(persistenceId, Math.Min(toSequenceNr, highest), cancellationToken)
            .ConfigureAwait(false);
    }

    protected override void PostStop()
    {
        _store.Dispose();
        base.PostStop();
    }

    private async Task AppendAsync(List<WriteBatch> batches, CancellationToken cancellation)
    {
        foreach (var batch in batches)
            await _events.AppendAsync(batch.Id, batch.First, batch.Records, cancellation).ConfigureAwait(false);
    }
}
