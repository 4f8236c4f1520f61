using KvStore.Core.Replication;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Tests.Replication.Writes;

/// <summary>The values of a replica in a plain dictionary, built from its change feed alone, without a clock.</summary>
internal sealed class FeedMirror(HashSet<ChangeKind> seen) : IChangeListener
{
    private readonly Dictionary<string, Stored> _values = new(StringComparer.Ordinal);

    public void OnChange(in Change change)
    {
        seen.Add(change.Kind);
        var (name, version) = (Convert.ToHexString(change.Name), change.Entry.Version);
        switch (change.Kind)
        {
            case ChangeKind.Written:
                _values.Remove(name);
                RemoveWhere(value => value.Owner == name && value.Version <= version);
                new Collector(_values).Visit(change.Name, change.Entry);
                break;
            case ChangeKind.Expired:
                _values.Remove(name);
                break;
            case ChangeKind.Flushed:
                RemoveWhere(value => value.Version <= version);
                break;
            case ChangeKind.Discarded:
                _values.Clear();
                break;
            default:
                break;
        }
    }

    public void ShouldEqual(Replica replica)
    {
        var stored = new Dictionary<string, Stored>(StringComparer.Ordinal);
        var (collector, cursor) = (new Collector(stored), 0UL);
        do
            cursor = replica.Data.Keyspace.Scan(cursor, 10_000, Keyspace.Everything, ref collector);
        while (cursor != 0);
        stored.Except(_values).ShouldBeEmpty("the feed has not reported these");
        // A deadline that governs nothing is collected like a tombstone.
        _values.Where(static one => !one.Value.IsDeadline).Except(stored).ShouldBeEmpty("the replica lacks these");
    }

    private void RemoveWhere(Func<Stored, bool> matches)
    {
        foreach (var (name, _) in _values.Where(one => matches(one.Value)).ToList())
            _values.Remove(name);
    }

    private sealed record Stored(string Owner, bool IsDeadline, VersionStamp Version, long ExpiresAtMs, string Value);

    private sealed class Collector(Dictionary<string, Stored> values) : IEntryVisitor
    {
        public void Visit(ReadOnlySpan<byte> key, in EntryView entry)
        {
            if (entry.Kind != EntryKind.Value)
                return;
            var name = StorageKey.Parse(key);
            values[Convert.ToHexString(key)] = new(
                Convert.ToHexString(name.Owner.ToArray()), name.IsExpiry || name.IsFieldDeadline, entry.Version,
                entry.ExpiresAtMs, Convert.ToHexString(entry.Value));
        }
    }
}
