using System.Buffers.Binary;
using System.Text;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Simulator.Cluster;

namespace KvStore.Simulator.Ledgers;

/// <summary>Whether an entry of a keyspace is what was accepted under its version.</summary>
internal static class EntryIdentity
{
    /// <summary>What is wrong with an entry; null when nothing is.</summary>
    /// <param name="written">What was accepted under the entry's version.</param>
    /// <param name="key">The entry's key.</param>
    /// <param name="entry">The entry.</param>
    /// <param name="latestMs">The latest that any clock has shown.</param>
    /// <param name="deadlines">The deadlines that expiry entries gave it, if any did.</param>
    public static string? Judge(
        Written written, ReadOnlySpan<byte> key, in EntryView entry, long latestMs, IEnumerable<long>? deadlines = null)
    {
        var name = Encoding.Latin1.GetString(key);
        if (written.Kind == RecordKind.Flush || name != written.Key)
            return $"the key {name} has the version of {written}";
        if (entry.ExpiresAtMs != written.ExpiresAtMs)
            return $"{name} expires at {entry.ExpiresAtMs}, and was accepted as {written}";
        var earliestMs = !entry.IsLapsed ? 0
            : (deadlines ?? []).Append(written.ExpiresAtMs).Where(static ms => ms != 0).DefaultIfEmpty().Min();
        return entry.Kind switch
        {
            EntryKind.Deleted =>
                written.Kind == RecordKind.Deleted ? null : $"{name} is deleted under the version of {written}",
            _ when entry.IsLapsed && earliestMs == 0 =>
                $"{name} has expired, and was accepted without an expiry as {written}",
            _ when entry.IsLapsed && earliestMs > latestMs =>
                $"{name} has expired by {latestMs}, which no clock has passed yet, and was accepted as {written}",
            _ when entry.IsLapsed => Compare(written, name, BinaryPrimitives.ReadUInt64LittleEndian(entry.Value)),
            _ => Compare(written, name, ContentHash.OfValue(StoredValues.Of(entry))),
        };
    }

    private static string? Compare(Written written, string name, ulong hash) =>
        written.Kind == RecordKind.Value && hash == written.ValueHash
            ? null
            : $"{name} has another value under the version of {written}";
}
