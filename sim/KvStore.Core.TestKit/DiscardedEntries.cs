using System.Text;
using KvStore.Core.Backup;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.TestKit;

/// <summary>The values that a replica had when it began a rebuild, less those found in a set-aside backup.</summary>
internal sealed class DiscardedEntries
{
    private readonly Dictionary<string, (VersionStamp Version, long ExpiresAtMs)> _owed = new(StringComparer.Ordinal);
    private readonly ReplicaId _rebuiltAs;

    /// <summary>Records the live entries of a replica that has just begun a rebuild.</summary>
    public DiscardedEntries(Replica replica)
    {
        _rebuiltAs = replica.Status.ReplicaId;
        Visit(replica, (key, version, expiresAtMs) => _owed[key] = (version, expiresAtMs));
    }

    /// <summary>
    /// Whether a replica that has read its folder is in this rebuild. If not, the rebuild had ended, or it never
    /// reached the disk, and what was logged shortly before it may not have either.
    /// </summary>
    public bool IsResumedBy(Replica recovered) =>
        !recovered.Status.IsComplete && recovered.Status.ReplicaId == _rebuiltAs;

    /// <summary>Calls <paramref name="onEntry"/> with the name, version and expiry of every live entry.</summary>
    public static void Visit(Replica replica, Action<string, VersionStamp, long> onEntry)
    {
        var visitor = new Visitor(replica, onEntry);
        ulong cursor = 0;
        do
            cursor = replica.Data.Scan(cursor, budget: 1024, ref visitor);
        while (cursor != 0);
    }

    /// <summary>Accounts for an entry of a backup.</summary>
    public void Saved(string key, VersionStamp version)
    {
        if (_owed.TryGetValue(key, out var owed) && owed.Version == version)
            _owed.Remove(key);
    }

    /// <summary>Accounts for the entries that another replica has received.</summary>
    public void Replicated(Func<VersionStamp, bool> hasReachedPeer)
    {
        foreach (var (key, _) in _owed.Where(owed => hasReachedPeer(owed.Value.Version)))
            _owed.Remove(key);
    }

    /// <summary>Accounts for a block of a backup.</summary>
    public void Saved(ReadOnlySpan<byte> records)
    {
        while (!records.IsEmpty)
        {
            var record = EntryRecord.Read(ref records, IncarnationId.None);
            var name = Encoding.Latin1.GetString(ExpiringField.Split(record.Key, out _));
            if (StorageKey.Parse(record.Key).Collection != KeyType.Chunks)
            {
                Saved(name, record.Version);
                continue;
            }
            for (var chunks = new StringPart(record.Value).Records; !chunks.IsEmpty;)
            {
                var chunk = EntryRecord.Read(ref chunks, IncarnationId.None);
                Saved(name[..^Chunks.NameBytes] + Encoding.Latin1.GetString(chunk.Key), chunk.Version);
            }
        }
    }

    /// <summary>Describes the entries that were neither saved nor have expired; null if there are none.</summary>
    /// <param name="latestClockMs">The latest time that the replica's clock may have shown.</param>
    public string? FindLost(long latestClockMs)
    {
        var lost = _owed.Where(e => e.Value.ExpiresAtMs == 0 || e.Value.ExpiresAtMs > latestClockMs).ToList();
        return lost.Count == 0
            ? null
            : $"{lost.Count} entries that are in no set-aside backup, such as {lost[0].Key} at {lost[0].Value.Version}";
    }

    /// <summary>Describes the entries that a replica has neither as they were nor newer; null for none.</summary>
    public string? FindMissing(Replica replica, long latestClockMs)
    {
        var missing = _owed.Where(e => e.Value.ExpiresAtMs == 0 || e.Value.ExpiresAtMs > latestClockMs)
            .Where(e => !HasAtLeast(replica, Encoding.Latin1.GetBytes(e.Key), e.Value.Version))
            .ToList();
        return missing.Count == 0 ? null : $"{missing.Count} of the {_owed.Count} entries, such as {missing[0].Key},";
    }

    private static bool HasAtLeast(Replica replica, byte[] name, VersionStamp version)
    {
        var keyspace = replica.Data.Keyspace;
        var key = StorageKey.Parse(name);
        if (keyspace.Flushes.Of(name) >= version
            || (keyspace.TryGet(name, out var entry) && entry.Version >= version))
            return true;
        // A later write of the key covers its members.
        var whole = new StorageKey(key.Database, key.Key).ToArray();
        return key.Collection == KeyType.Chunks
            ? replica.Data.NewestVersion(whole) >= version
            : keyspace.TryGet(whole, out entry) && entry.Version >= version;
    }

    private readonly struct Visitor(Replica replica, Action<string, VersionStamp, long> onEntry) : IEntryVisitor
    {
        public void Visit(ReadOnlySpan<byte> key, in EntryView entry)
        {
            // In a backup, each chunk has the version of its whole string.
            var version = StorageKey.Parse(key) is { Collection: KeyType.Chunks } chunk
                ? replica.Data.NewestVersion(new StorageKey(chunk.Database, chunk.Key).ToArray())
                : entry.Version;
            var fieldMs = replica.Data.Live.FieldDeadlineOf(key);
            var isFieldFirst = fieldMs != 0 && (entry.ExpiresAtMs == 0 || fieldMs < entry.ExpiresAtMs);
            onEntry(Encoding.Latin1.GetString(key), version, isFieldFirst ? fieldMs : entry.ExpiresAtMs);
        }
    }
}
