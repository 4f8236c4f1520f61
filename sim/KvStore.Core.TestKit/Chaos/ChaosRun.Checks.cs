using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.TestKit.Chaos;

/// <content>What must hold all the time, and what at the end.</content>
internal sealed partial class ChaosRun
{
    // Every expiry entry that was published, by its name.
    private readonly Dictionary<string, List<ExpiryRule>> _rules = new(StringComparer.Ordinal);

    private void CheckReady()
    {
        foreach (var replica in _cluster.Replicas)
            Invariant.Holds(replica.Ready, Describe);
    }

    private string Describe() => ReplicaText.Describe(_cluster.Replicas);

    private string DescribeKeys()
    {
        var dumps = _cluster.Replicas.Select(static r => (r.Incarnation, Entries: Dump(r))).ToList();
        return string.Join(
            "; ",
            dumps.SelectMany(static d => d.Entries.Keys)
                .Distinct(StringComparer.Ordinal)
                .Where(key => dumps.Select(d => d.Entries.GetValueOrDefault(key)).Distinct().Count() > 1)
                .Select(key => $"{key} {string.Join(',', dumps.Select(d => VersionAt(d.Incarnation, d.Entries, key)))}"));

        static string VersionAt(IncarnationId replica, Dictionary<string, VersionStamp> entries, string key) =>
            $"{replica:x}={entries.GetValueOrDefault(key)}";
    }

    private void CheckContents()
    {
        foreach (var replica in _cluster.Replicas.Skip(1))
            Invariant.Holds(
                replica.Status.Vector().ToString() == _cluster.Replicas[0].Status.Vector().ToString(),
                () => $"vectors differ: {Describe()}");
        Invariant.Holds(
            _cluster.Replicas.All(static r => r.Status.OriginsWithGaps == 0), () => $"gaps stay: {Describe()}");
        Invariant.Holds(
            _cluster.Replicas.Select(static r => r.Data.Digest()).Distinct().Count() == 1,
            () => $"contents differ: {DescribeKeys()}; {Describe()}");
    }

    private void CheckSilence()
    {
        var before = _cluster.Sent;
        var kinds = new List<string>();
        _cluster.Loses = (from, to, m) =>
        {
            kinds.Add($"{from:x} {m.GetType().Name} {to:x}");
            return false;
        };
        _cluster.Run(5_000);
        // Each has a reach report beside it.
        var statuses = 2 * _wanted * (_wanted - 1) * 10;
        // At rest a session is a question and an answer.
        const int sessions = (5_000 / (IntervalMs * 3 / 4)) + 1;
        Invariant.Holds(
            _cluster.Sent - before <= statuses + (2 * _wanted) + (2 * _wanted * sessions),
            () => $"messages at rest: {string.Join(", ", MostOften(kinds))}; {Describe()}");

        static IEnumerable<KeyValuePair<string, int>> MostOften(List<string> kinds) =>
            kinds.CountBy(static k => k, StringComparer.Ordinal).OrderByDescending(static k => k.Value).Take(8);
    }

    /// <summary>
    /// A vector covers only what the keyspace has, or has something newer than. A key that is absent was deleted, by
    /// the last that the vector covers, and collected: so that what was deleted everywhere never comes back.
    /// </summary>
    private void CheckVectors()
    {
        // A dump looks like a snapshot that ends.
        foreach (var replica in _cluster.Replicas.Where(r => r.Status.IsComplete && !_cluster.IsSnapshotting(r)))
        {
            var (flushes, entries) = (replica.Data.Flushes, Dump(replica));
            var newest = new Dictionary<string, Written>(StringComparer.Ordinal);
            foreach (var (origin, applied) in replica.Status.Vector())
            {
                var covered = (int)Math.Min(applied.Number, int.MaxValue);
                foreach (var written in _published.GetValueOrDefault(origin, []).Take(covered))
                {
                    // A receipt, such as the voters' decision to forget a replica, is no entry of the keyspace.
                    if (written.Kind == RecordKind.Receipt)
                        continue;
                    if (written.Kind == RecordKind.Flush)
                        Invariant.Holds(
                            flushes.Covers(written.Flush),
                            () => $"{replica.Incarnation:x} claims {origin:x}:{applied.Number}, {written} included, "
                                + $"but its flushes are {flushes}");
                    else if (!newest.TryGetValue(written.Key, out var other) || other.Version < written.Version)
                        newest[written.Key] = written;
                }
            }
            foreach (var (key, written) in newest)
            {
                var has = entries.GetValueOrDefault(key);
                var isCollected = has == default
                    && (IsGone(written) || IsDeletedBeyond(replica, written))
                    && written.Version.Clock <= replica.Status.CollectedClock;
                if (has < written.Version
                    && flushes.Of(Encoding.Latin1.GetBytes(key)) < written.Version
                    && !isCollected
                    && !IsCovered(replica, entries, written))
                    throw new InvalidOperationException(
                        $"{replica.Incarnation:x} has {has} of {key}, and {written} is covered by "
                            + $"{replica.Status.Vector()}; "
                            + $"collected {replica.Status.CollectedClock >> 16}; newer ones: {NewerThan(written)}; "
                            + $"{ReplicaText.Registry(replica)} open {ReplicaText.Open(replica)}");
            }
        }
    }

    private string NewerThan(Written written) =>
        string.Join(
            ' ',
            from origin in _published
            from other in origin.Value.Index()
            where other.Item.Key == written.Key && other.Item.Version > written.Version
            select $"{origin.Key:x}:{other.Index + 1}={other.Item.Kind}@{other.Item.Version}");

    /// <summary>
    /// Whether a deletion behind a gap in the numbers of an origin that is closed, which no number covers, was the
    /// newest.
    /// </summary>
    private bool IsDeletedBeyond(Replica replica, Written written) =>
        _published.Any(
            o => replica.Status.Vector()[o.Key] is { IsClosed: true } mark && o.Value.Skip((int)mark.Number).Any(w =>
            w.Key == written.Key && w.Version > written.Version && w.Version.Clock <= replica.Status.CollectedClock
            && IsGone(w)));

    /// <summary>Whether a write is a deletion, an expiry entry, or a value that may have expired.</summary>
    private bool IsGone(Written written)
    {
        var name = StorageKey.Parse(Encoding.Latin1.GetBytes(written.Key));
        return written.Kind == RecordKind.Deleted
            || name.IsExpiry
            || _rules.GetValueOrDefault(Encoding.Latin1.GetString(name.Expiry.ToArray()), [])
                .Select(rule => rule.DeadlineOf(written.Version, written.ExpiresAtMs))
                .Append(written.ExpiresAtMs)
                .Any(deadlineMs => deadlineMs > 0 && deadlineMs <= _cluster.NowMs + _skewMs);
    }

    private void CheckCollection() =>
        Invariant.Holds(
            _cluster.Replicas.All(static r => r.Data.Tombstones == 0 && r.Status.OpenOrigins.Count == 0),
            () => $"tombstones stay, though all are back: {Describe()}");

    private static Dictionary<string, VersionStamp> Dump(Replica replica)
    {
        var entries = new Dictionary<string, VersionStamp>(StringComparer.Ordinal);
        ulong cursor = 0;
        do
        {
            var chunk = replica.Persistence.SnapshotChunk(ref cursor, maxBytes: 1 << 20);
            var records = chunk.Records.Span;
            for (var i = 0; i < chunk.Count; i++)
            {
                var record = EntryRecord.Read(ref records, IncarnationId.None);
                entries[Encoding.Latin1.GetString(record.Key)] = record.Version;
            }
        }
        while (cursor != 0);
        return entries;
    }

    private void Note(Mutations message)
    {
        // Consensus writes no key here. A large entry is not published, and two leaders may publish the same.
        if (_cluster.Replicas.Any(r => r.Quorum.Sequencer.Origin == message.Origin))
            return;
        if (!_published.TryGetValue(message.Origin, out var written))
            _published.Add(message.Origin, written = []);
        Invariant.Holds(
            written.Count == message.First - 1,
            () => $"{message.Origin:x} published {message.First} behind {written.Count}");
        var records = message.Records.Span;
        for (var i = 0; i < message.Count; i++)
        {
            var record = EntryRecord.Read(ref records, message.Origin);
            written.Add(
                new Written(Encoding.Latin1.GetString(record.Key), record.Version, record.Kind, record.ExpiresAtMs));
            if (!StorageKey.NamesExpiry(record.Key))
                continue;
            _rules.TryAdd(written[^1].Key, []);
            _rules[written[^1].Key].Add(ExpiryRule.Read(record.Version, record.ExpiresAtMs, record.Value));
        }
    }

    private readonly record struct Written(string Key, VersionStamp Version, RecordKind Kind, long ExpiresAtMs)
    {
        public FlushBound Flush => new EntryRecord(Kind, Version, VersionStamp.None, ExpiresAtMs, [], []).Flush;
    }
}
