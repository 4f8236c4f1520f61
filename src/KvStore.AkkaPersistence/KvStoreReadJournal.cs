using System.Diagnostics.CodeAnalysis;
using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;

namespace KvStore.AkkaPersistence;

/// <summary>
/// The journal's queries. All reads are linearizable. A live query waits through an outage of the store, and a current
/// one fails after the journal's timeout.
/// </summary>
[SuppressMessage("Design", "MA0061", Justification = "The offset is optional, as in Akka's own read journals.")]
public sealed class KvStoreReadJournal :
    IPersistenceIdsQuery,
    ICurrentPersistenceIdsQuery,
    IEventsByPersistenceIdQuery,
    ICurrentEventsByPersistenceIdQuery,
    IEventsByTagQuery,
    ICurrentEventsByTagQuery
{
    /// <summary>The plugin id, for <c>ReadJournalFor</c>.</summary>
    public const string Identifier = "akka.persistence.query.journal.kvstore";

    private readonly Store _store;
    private readonly RecordCodec _codec;
    private readonly EventAdapters _adapters;
    private readonly TimeSpan _interval;
    private readonly ILoggingAdapter _log;

    internal KvStoreReadJournal(ExtendedActorSystem system, Config config)
    {
        _interval = config.GetTimeSpan("refresh-interval");
        if (_interval < TimeSpan.FromMilliseconds(1))
            throw new ConfigurationException("The read journal's refresh-interval must be at least 1ms.");
        var journal = config.GetString("write-plugin");
        _adapters = Persistence.Instance.Apply(system).AdaptersFor(journal);
        _codec = new RecordCodec(system);
        _log = Logging.GetLogger(system, Identifier);
        _store = new Store(system, system.Settings.Config.GetConfig(journal));
        system.RegisterOnTermination(_store.Dispose);
    }

    /// <summary>Returns the default settings. Akka calls this when it creates the read journal.</summary>
    public static Config DefaultConfiguration() => Defaults.Config;

    /// <inheritdoc/>
    public Source<string, NotUsed> PersistenceIds() => Ids().Live(_interval, _log);

    /// <inheritdoc/>
    public Source<string, NotUsed> CurrentPersistenceIds() => Ids().Current(_log);

    /// <inheritdoc/>
    public Source<EventEnvelope, NotUsed> EventsByPersistenceId(
        string persistenceId, long fromSequenceNr, long toSequenceNr) =>
        ById(persistenceId, fromSequenceNr, toSequenceNr).Live(_interval, _log).SelectMany(Envelopes);

    /// <inheritdoc/>
    public Source<EventEnvelope, NotUsed> CurrentEventsByPersistenceId(
        string persistenceId, long fromSequenceNr, long toSequenceNr) =>
        ById(persistenceId, fromSequenceNr, toSequenceNr).Current(_log).SelectMany(Envelopes);

    /// <summary>Streams a tag's events after an offset, in commit order, and then waits for more.</summary>
    public Source<EventEnvelope, NotUsed> EventsByTag(string tag, Offset? offset = null) =>
        ByTag(tag, offset).Live(_interval, _log).SelectMany(Envelopes);

    /// <summary>Streams a tag's events after an offset, in commit order, and then completes.</summary>
    public Source<EventEnvelope, NotUsed> CurrentEventsByTag(string tag, Offset? offset = null) =>
        ByTag(tag, offset).Current(_log).SelectMany(Envelopes);

    private static Func<Task<long>> After(long position) => () => Task.FromResult(position);

    private PagedQuery<string> Ids()
    {
        var ids = new IdIndex(_store);
        return new(After(0), ids.CountAsync, ids.ReadAsync);
    }

    private PagedQuery<StoredEvent> ById(string persistenceId, long first, long last)
    {
        ArgumentNullException.ThrowIfNull(persistenceId);
        var events = new EventTable(_store);
        return new(
            After(Math.Max(first, 1) - 1),
            () => events.ReadHighestAsync(persistenceId, CancellationToken.None),
            (after, head) => events.ReadAsync(persistenceId, after, head),
            last);
    }

    private PagedQuery<StoredEvent> ByTag(string tag, Offset? offset)
    {
        ArgumentNullException.ThrowIfNull(tag);
        var index = new TagIndex(_store, tag);
        var start = offset switch
        {
            null or NoOffset => After(0),
            Sequence sequence => After(sequence.Value),
            FromEnd last => () => index.RewindAsync(last.Count),
            _ => throw new ArgumentException("Use Offset.NoOffset, Offset.Sequence or Offset.FromEnd.", nameof(offset)),
        };
        return new(start, index.ReadLastOffsetAsync, index.ReadAsync) { Resumes = true };
    }

    private IEnumerable<EventEnvelope> Envelopes(StoredEvent stored)
    {
        if (_codec.DecodeEvent(stored) is not { } message)
            return [];
        var (offset, tags) = (Offset.Sequence(stored.Offset), RecordCodec.DecodeTags(stored.Record));
        return _adapters.Get(message.Payload.GetType()).FromJournal(message.Payload, message.Manifest).Events
            .Select(adapted => new EventEnvelope(
                offset, stored.Id, stored.SequenceNr, adapted, message.Timestamp, tags));
    }
}
