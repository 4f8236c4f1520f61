using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;
using KvStore.Simulator.Cluster;

namespace KvStore.Simulator.Ledgers;

/// <summary>
/// What one machine has to hold whatever happens to its process: of every key the newest version that it was held to,
/// since a machine that has that, or a newer one, has lost nothing.
/// </summary>
internal sealed class Promises
{
    private readonly Dictionary<string, Written> _keys = [with(StringComparer.Ordinal)];
    private FlushVersions _flushes = FlushVersions.None;

    /// <summary>Of how many keys.</summary>
    public int Count => _keys.Count;

    /// <summary>Holds it to a mutation.</summary>
    public void Add(Written written)
    {
        if (written.Kind == RecordKind.Flush)
            _flushes = _flushes.With(written.Flush);
        else if (written.Kind != RecordKind.Receipt
            && !(_keys.GetValueOrDefault(written.Key)?.Version >= written.Version))
            _keys[written.Key] = written;
    }

    /// <summary>Releases it from some mutations.</summary>
    public void Remove(Func<Written, bool> isReleased)
    {
        foreach (var (key, written) in _keys)
        {
            if (isReleased(written))
                _keys.Remove(key);
        }
    }

    /// <summary>What a replica lacks of it, in words; null when nothing.</summary>
    /// <param name="replica">The replica.</param>
    /// <param name="isGone">Whether a key can be absent since something no older than a version took it away.</param>
    /// <param name="keys">All writes. One that a return has merged may take the place of a collected key.</param>
    /// <param name="excuse">Called when that has happened.</param>
    public string? WhatIsMissing(Replica replica, Func<Written, bool> isGone, KeyHistories keys, Action<string> excuse)
    {
        if (!replica.Data.Flushes.Covers(_flushes))
            return $"the flushes {_flushes}: it has {replica.Data.Flushes}";
        foreach (var written in _keys.Values)
        {
            if (written.Version <= Covering.FloorOf(replica, written.Key))
                continue;
            if (!NodeInspection.KeyspaceOf(replica).TryGet(Encoding.Latin1.GetBytes(written.Key), out var entry))
            {
                if (!IsCollected(written))
                    return $"{written}: it has nothing of that key, its flushes are {replica.Data.Flushes}, collected up to {replica.Status.CollectedClock >> 16}";
            }
            else if (entry.Version < written.Version)
            {
                if (!IsCollected(written) || !IsMerged(written, entry.Version))
                    return $"{written}: it has {entry.Kind} {entry.Version}";
                excuse("a merged write replaced a collected key");
            }
        }
        return null;

        bool IsCollected(Written written) => written.Version.Clock <= replica.Status.CollectedClock && isGone(written);

        bool IsMerged(Written written, VersionStamp found) =>
            keys.Of(written.Key).Writes.Any(other => other.IsMerged && other.Version == found);
    }
}
