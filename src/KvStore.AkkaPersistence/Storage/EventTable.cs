using Akka.Event;
using KvStore.Client;

namespace KvStore.AkkaPersistence;

/// <summary>
/// The events of each persistence id. Their numbers have no gaps, so an append is a compare-and-set on the highest
/// number: it succeeds only for a writer that has recovered or written every earlier event.
/// </summary>
internal sealed class EventTable(Store store)
{
    /// <summary>The setting that lets the journal of an id start above event 1.</summary>
    public const string LateStartSetting = "start-from-snapshots";

    private readonly KeyLayout _keys = store.Keys;
    private readonly RecentIds _seenWithEvents = new();

    public bool AllowsLateStart { get; init; }

    public async Task<long> ReadHighestAsync(string id, CancellationToken cancellation)
    {
        var highest = await store.ReadAsync(EventScripts.ReadHighest, [_keys.Events(id)], [], cancellation)
            .ConfigureAwait(false);
        if (highest.Integer > 0)
            _seenWithEvents.Add(id);
        return highest.Integer;
    }

    /// <summary>Stores records with consecutive numbers, and their tags, in one commit.</summary>
    public async Task AppendAsync(string id, long first, List<byte[]> records, CancellationToken cancellation)
    {
        KvValue[] keys = records.Exists(RecordCodec.HasTags)
            ? [_keys.Events(id), _keys.TagOffsets]
            : [_keys.Events(id)];
        var result = first == 1 ? EventScripts.Unlisted : await TryAppendAsync(isListed: false).ConfigureAwait(false);
        if (result == EventScripts.Unlisted)
        {
            if (first > 1)
                CheckLateStart(id, first);
            await new IdIndex(store).AddAsync(id, cancellation).ConfigureAwait(false);
            result = await TryAppendAsync(isListed: true).ConfigureAwait(false);
        }
        if (result != EventScripts.Stored)
        {
            throw new InvalidOperationException(
                $"Event {first} of '{id}' was refused, because the journal's highest sequence number is {result}. "
                + (result >= first ? "Another actor has written with this persistence id." : "It would leave a gap."));
        }
        _seenWithEvents.Add(id);

        async Task<long> TryAppendAsync(bool isListed)
        {
            KvValue[] arguments = [_keys.Prefix, KeyLayout.Escape(id), isListed ? 1 : 0, first, .. records];
            var reply = await store.WriteAsync(EventScripts.Append, keys, arguments, cancellation)
                .ConfigureAwait(false);
            return reply.Integer;
        }
    }

    /// <summary>Reads the next page up to <paramref name="last"/>, which must not exceed the highest number.</summary>
    public async Task<Page<StoredEvent>> ReadAsync(string id, long after, long last)
    {
        var reply = await store.ReadAsync(EventScripts.Read, [_keys.Events(id)], [after, last]).ConfigureAwait(false);
        var (first, records) = (reply.Items[0].Integer + 1, reply.Items[1].Items);
        return new(
            [.. records.Select((record, i) => new StoredEvent(first + i, id, first + i, record.Bytes.ToArray()))],
            first + records.Count - 1);
    }

    /// <summary>Deletes up to <paramref name="last"/>, which must not exceed the highest number.</summary>
    public async Task DeleteAsync(string id, long last, CancellationToken cancellation)
    {
        KvValue[] arguments = [_keys.Prefix, KeyLayout.Escape(id), last];
        for (var deleted = 0L; deleted < last;)
        {
            var reply = await store.WriteAsync(EventScripts.Delete, [_keys.Events(id)], arguments, cancellation)
                .ConfigureAwait(false);
            deleted = reply.Integer;
        }
    }

    // Deleting events keeps the highest number. So an actor is ahead of an empty journal only after a loss, or if it
    // has recovered from the snapshot of another journal.
    private void CheckLateStart(string id, long first)
    {
        if (_seenWithEvents.Contains(id))
        {
            throw new InvalidOperationException(
                $"Event {first} of '{id}' was refused, because the store has lost the earlier events. "
                + "It may have been flushed, or restarted without its data.");
        }
        if (!AllowsLateStart)
        {
            throw new InvalidOperationException(
                $"Event {first} of '{id}' was refused, because the store has lost the earlier events, or never had "
                + "them. Restore the journal, or if the actor's snapshot covers them all, set "
                + $"akka.persistence.journal.kvstore.{LateStartSetting} = on.");
        }
        store.Log.Warning(
            "The journal of '{0}' starts at event {1}. Earlier events are lost, unless a snapshot covers them.",
            id,
            first);
    }
}
