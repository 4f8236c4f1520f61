using KvStore.Core.Storage;
using KvStore.Core.Storage.Runs;

namespace KvStore.Commands.Views.Types;

/// <summary>
/// Writes a whole collection under a key, replacing a value of any type. The elements of a list get new positions: a
/// pop from an earlier copy under this key may still be in flight.
/// </summary>
internal static class WholeCollections
{
    extension(IKeyspace keyspace)
    {
        /// <summary>Stores members that were computed or restored.</summary>
        public void Store(
            ReadOnlySpan<byte> key, KeyType type, IEnumerable<(byte[] Name, byte[] Value)> members, long expiresAtMs,
            IReadOnlyList<(byte[] Field, long DeadlineMs)>? deadlines = null)
        {
            using var batch = keyspace.Collections(type).NewReplacement();
            byte[]? last = null;
            foreach (var (name, value) in members)
                batch.Add(type == KeyType.List ? last = ListPosition.Next(keyspace.NextStamp(), last) : name, value);
            Replace(keyspace.Collections(type), key, batch, expiresAtMs, deadlines ?? []);
        }

        /// <summary>Stores a copy of a collection.</summary>
        public void Store(
            ReadOnlySpan<byte> key, in MemberList members, long expiresAtMs,
            IReadOnlyList<(byte[] Field, long DeadlineMs)> deadlines)
        {
            using var batch = keyspace.Collections(members.Type).NewReplacement();
            byte[]? last = null;
            if (members.Type == KeyType.List)
            {
                for (var element = members.GetEnumerator(); element.MoveNext();)
                    batch.Add(last = ListPosition.Next(keyspace.NextStamp(), last), element.Value);
            }
            else
            {
                batch.AddRange(members.GetEnumerator());
            }
            Replace(keyspace.Collections(members.Type), key, batch, expiresAtMs, deadlines);
        }

        /// <summary>Stores a list of at least one element.</summary>
        public void StoreList(ReadOnlySpan<byte> key, IEnumerable<byte[]> elements) => keyspace.Store(
            key, KeyType.List, elements.Select(static element => (Array.Empty<byte>(), element)), expiresAtMs: 0);
    }

    private static void Replace(
        ICollections collections, ReadOnlySpan<byte> key, MemberBatch members, long expiresAtMs,
        IReadOnlyList<(byte[] Field, long DeadlineMs)> deadlines)
    {
        WriteLimit.Check(key.Length, members.Count + deadlines.Count);
        collections.Replace(key, members, expiresAtMs);
        foreach (var (name, deadlineMs) in deadlines)
            collections.SetDeadline(key, name, deadlineMs);
    }
}
