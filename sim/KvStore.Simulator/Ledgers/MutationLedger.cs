using System.Text;
using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;
using KvStore.Simulator.Cluster;

namespace KvStore.Simulator.Ledgers;

/// <summary>One mutation, as its origin numbered it.</summary>
/// <param name="Origin">The incarnation id that accepted it.</param>
/// <param name="Number">Its number there, from 1.</param>
/// <param name="Key">The key; empty for a FLUSHALL.</param>
/// <param name="Version">The version that it stamped.</param>
/// <param name="Kind">What it does.</param>
/// <param name="ExpiresAtMs">Unix milliseconds; 0 for never.</param>
/// <param name="Value">The value as text; empty for a deletion.</param>
internal sealed record Written(
    IncarnationId Origin,
    long Number,
    string Key,
    VersionStamp Version,
    RecordKind Kind,
    long ExpiresAtMs,
    string Value)
{
    /// <summary>
    /// The hash of the value's bytes, by which an expired entry still says what it was; 0 where there is no value.
    /// </summary>
    public ulong ValueHash { get; init; }

    /// <summary>The contents of an expiry entry; the default for any other.</summary>
    public ExpiryRule Rule { get; init; }
}

/// <summary>Every mutation that any process ever accepted, taken down at once.</summary>
internal sealed class MutationLedger
{
    private readonly Dictionary<IncarnationId, List<Written?>> _byOrigin = [];

    /// <summary>Called for each new one.</summary>
    public Action<Written>? Accepted { get; set; }

    /// <summary>Called when a number comes again and is something else; with what it was, and what it is.</summary>
    public Action<Written, Written>? Contradicted { get; set; }

    /// <summary>
    /// How many it has not seen: the backlog had let go of them in the turn in which they were accepted.
    /// </summary>
    public long Missed { get; private set; }

    /// <summary>What an origin has numbered, from 1 on; null where it was missed.</summary>
    public IReadOnlyList<Written?> Of(IncarnationId origin) => _byOrigin.GetValueOrDefault(origin) ?? [];

    /// <summary>All origins that have accepted anything.</summary>
    public IEnumerable<IncarnationId> Origins =>
        _byOrigin.Where(static o => o.Value.Count > 0).Select(static o => o.Key);

    /// <summary>
    /// Takes down what is new in a message. One that comes again, or was taken from a backlog before, adds nothing.
    /// </summary>
    public void Add(Mutations message)
    {
        var written = WrittenOf(message.Origin);
        Miss(written, message.First - 1);
        foreach (var entry in Read(message))
            Add(written, entry);
    }

    /// <summary>
    /// Takes down what a replica has accepted under an incarnation id, be it published, logged or neither: clients may
    /// have read it already, and the chunks of its keyspace that it gives others may hold it.
    /// </summary>
    public void TakeDown(Replica replica, IncarnationId incarnation)
    {
        var backlog = NodeInspection.BacklogOf(replica);
        // Where the backlog has let go of the first, those behind them are there still.
        var last = incarnation == replica.Incarnation ? replica.Status.LastNumber : Of(incarnation).Count + 1;
        var first = Of(incarnation).Count + 1L;
        for (var number = first; number <= last; number = Math.Max(number + 1, Of(incarnation).Count + 1L))
        {
            foreach (var message in backlog.From(incarnation, number).ToList())
                Add(message);
        }
        var (records, count) = NodeInspection.PendingOf(replica);
        if (incarnation != replica.Incarnation)
            return;
        if (count > 0)
            Add(new Mutations(incarnation, replica.Status.LastNumber - count + 1, count, records));
        Miss(WrittenOf(incarnation), replica.Status.LastNumber);
    }

    private void Add(List<Written?> written, Written entry)
    {
        if (entry.Number > written.Count)
        {
            written.Add(entry);
            Accepted?.Invoke(entry);
            return;
        }
        var known = written[(int)entry.Number - 1];
        if (known is null)
        {
            Missed--;
            written[(int)entry.Number - 1] = entry;
            Accepted?.Invoke(entry);
        }
        else if (known != entry)
        {
            Contradicted?.Invoke(known, entry);
        }
    }

    private void Miss(List<Written?> written, long upTo)
    {
        while (written.Count < upTo)
        {
            written.Add(null);
            Missed++;
        }
    }

    private List<Written?> WrittenOf(IncarnationId origin)
    {
        if (!_byOrigin.TryGetValue(origin, out var written))
            _byOrigin.Add(origin, written = []);
        return written;
    }

    private static List<Written> Read(Mutations message)
    {
        var all = new List<Written>(message.Count);
        var records = message.Records.Span;
        for (var number = message.First; number <= message.Last; number++)
        {
            var record = EntryRecord.Read(ref records, message.Origin);
            all.Add(
                new Written(
                    message.Origin,
                    number,
                    Encoding.Latin1.GetString(record.Key),
                    record.Version,
                    record.Kind,
                    record.ExpiresAtMs,
                    Encoding.UTF8.GetString(record.Value))
            {
                ValueHash = record.Kind == RecordKind.Value ? ContentHash.OfValue(record.Value) : 0,
                Rule = StorageKey.NamesExpiry(record.Key)
                    ? ExpiryRule.Read(record.Version, record.ExpiresAtMs, record.Value)
                    : default,
            });
        }
        return all;
    }
}
