using System.Text;
using KvStore.Core;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;
using KvStore.Simulator.Cluster;

namespace KvStore.Simulator.Ledgers;

/// <summary>One mutation, as its origin numbered it.</summary>
/// <param name="Origin">The incarnation id that accepted it.</param>
/// <param name="Number">Its number there, from 1.</param>
/// <param name="Key">The key; empty for a flush.</param>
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
    private const int ShownLength = 60;

    /// <summary>
    /// The hash of the value's bytes, by which an expired entry still says what it was; 0 where there is no value.
    /// </summary>
    public ulong ValueHash { get; init; }

    /// <summary>The clock at which it was written, which is later than the version of a backdated deletion.</summary>
    public ulong WrittenClock => new EntryView(Version, (EntryKind)Kind, ExpiresAtMs, []).WrittenClock;

    /// <summary>The flush, if it is one.</summary>
    public FlushBound Flush => new EntryRecord(Kind, Version, VersionStamp.None, ExpiresAtMs, [], []).Flush;

    /// <summary>The contents of an expiry entry; the default for any other.</summary>
    public ExpiryRule Rule { get; init; }

    /// <summary>True if it is of a commit origin. The ledger has it from the moment that a leader commits it.</summary>
    public bool IsCommitted { get; init; }

    /// <summary>True if a returning replica wrote it, as the copy of an earlier one.</summary>
    public bool IsMerged { get; init; }

    /// <summary>Its place in a run, whose members share a number and a version; otherwise 0.</summary>
    public int Index { get; init; }

    /// <inheritdoc/>
    public override string ToString() =>
        $"{Origin.Value:x}#{Number} {Kind} {Key} {Version}{(ExpiresAtMs == 0 ? "" : $" until {ExpiresAtMs}")} "
        + $"[{(Value.Length > ShownLength ? $"…{Value[^ShownLength..]}" : Value)}]";
}

/// <summary>Every mutation that any process ever accepted, taken down at once.</summary>
internal sealed class MutationLedger
{
    private readonly Dictionary<IncarnationId, List<Written>> _byOrigin = [];
    private readonly HashSet<IncarnationId> _commitOrigins = [];
    private readonly DocumentLedger _documents = new();

    // A replica merges before it serves, so those are its first mutations.
    private readonly Dictionary<IncarnationId, long> _lastMerged = [];

    // The commit origins that have used a number twice, with the mutations from there on.
    private readonly Dictionary<IncarnationId, HashSet<Written>> _forked = [];

    // The further members of each run, by its first.
    private readonly Dictionary<Written, List<Written>> _runs = new(ReferenceEqualityComparer.Instance);

    /// <summary>Called for each new one.</summary>
    public Action<Written>? Accepted { get; set; }

    /// <summary>Called when a number comes again and is something else; with what it was, and what it is.</summary>
    public Action<Written, Written>? Contradicted { get; set; }

    /// <summary>The mutations of an origin from 1 on; for a commit origin, up to a number that it used twice.</summary>
    public IReadOnlyList<Written> Of(IncarnationId origin) => _byOrigin.GetValueOrDefault(origin) ?? [];

    /// <summary>A range of <see cref="Of"/> with all members of each run, and not only the first.</summary>
    public IEnumerable<Written> Between(IncarnationId origin, long after, long last)
    {
        if (!_byOrigin.TryGetValue(origin, out var written))
            yield break;
        for (var i = after; i < Math.Min(last, written.Count); i++)
        {
            yield return written[(int)i];
            if (_runs.Count == 0 || !_runs.TryGetValue(written[(int)i], out var others))
                continue;
            foreach (var other in others)
                yield return other;
        }
    }

    /// <summary>All origins that have accepted anything.</summary>
    public IEnumerable<IncarnationId> Origins => _byOrigin.Keys;

    /// <summary>Takes down what is new in a message. One that comes again adds nothing.</summary>
    /// <exception cref="InvalidOperationException">Earlier mutations of its origin are missing.</exception>
    public void Add(Mutations message, bool isCommitted = false)
    {
        if (message.First > Of(message.Origin).Count + 1 && !_forked.ContainsKey(message.Origin))
            throw new InvalidOperationException($"The ledger lacks mutation {message.First - 1} of {message.Origin}.");
        if (!_byOrigin.TryGetValue(message.Origin, out var written))
            _byOrigin.Add(message.Origin, written = []);
        if (isCommitted)
            _commitOrigins.Add(message.Origin);
        Written? added = null;
        foreach (var read in Read(message))
        {
            var isMerged = read.Number <= _lastMerged.GetValueOrDefault(read.Origin);
            var entry = read with { IsCommitted = _commitOrigins.Contains(message.Origin), IsMerged = isMerged };
            if (entry.Index == 0)
                added = TryAdd(written, entry) ? entry : null;
            if (added is null)
                continue;
            if (entry.Index > 0 && !_runs.TryAdd(added, [entry]))
                _runs[added].Add(entry);
            Accepted?.Invoke(entry);
        }
    }

    /// <summary>
    /// Takes down what a process has accepted, be it published, logged or neither: clients may have read it already,
    /// and the chunks of its keyspace that it gives others may hold it.
    /// </summary>
    public void TakeDown(NodeProcess process)
    {
        if (process.LastMerged is { } merged)
            _lastMerged[merged.Origin] = merged.Last;
        while (process.Unseen.TryDequeue(out var unseen))
            Add(unseen.Message, unseen.IsCommitted);
        if (process.LastReplica is { } replica && NodeInspection.PendingOf(replica) is (var records, > 0 and var count))
            Add(new Mutations(replica.Incarnation, replica.Status.LastNumber - count + 1, count, records));
    }

    private bool TryAdd(List<Written> written, Written entry)
    {
        if (entry.Number > written.Count && _forked.TryGetValue(entry.Origin, out var later))
            return later.Add(entry);
        if (entry.Number > written.Count)
        {
            written.Add(entry);
            return true;
        }
        var known = written[(int)entry.Number - 1];
        if (known == entry)
            return false;
        Contradicted?.Invoke(known, entry);
        return entry.IsCommitted && Fork(written, entry);
    }

    // After a majority has lost its data, the run goes on with both entries.
    private bool Fork(List<Written> written, Written entry)
    {
        var agreed = (int)entry.Number - 1;
        _forked.TryAdd(entry.Origin, []);
        _forked[entry.Origin].UnionWith(written.Skip(agreed));
        written.RemoveRange(agreed, written.Count - agreed);
        return TryAdd(written, entry);
    }

    private List<Written> Read(Mutations message)
    {
        var all = new List<Written>(message.Count);
        var number = message.First - 1;
        for (var records = new SingleRecords(message.Records.Span, message.Origin); records.MoveNext();)
        {
            number += records.Index == 0 ? 1 : 0;
            var record = _documents.Whole(records.Current);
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
                Index = records.Index,
                ValueHash = record.Kind == RecordKind.Value ? ContentHash.OfValue(record.Value) : 0,
                Rule = StorageKey.NamesExpiry(record.Key)
                    ? ExpiryRule.Read(record.Version, record.ExpiresAtMs, record.Value)
                    : default,
            });
        }
        return all;
    }
}
