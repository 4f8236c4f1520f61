using KvStore.Core.Storage;

namespace KvStore.Commands.Views.Types;

/// <summary>Writes a whole collection under a key, replacing a value of any type.</summary>
internal static class WholeCollections
{
    extension(IKeyspace keyspace)
    {
        /// <summary>Stores members that were copied or restored.</summary>
        public void Store(
            ReadOnlySpan<byte> key, KeyType type, List<(byte[] Name, byte[] Value)> members, long expiresAtMs,
            IReadOnlyList<(byte[] Field, long DeadlineMs)>? deadlines = null)
        {
            if (deadlines is { Count: > 0 })
                WriteLimit.Check(key.Length, members.Count + deadlines.Count);
            if (type == KeyType.List)
                keyspace.StoreList(key, members.Select(static member => member.Value), expiresAtMs);
            else
                keyspace.Collections(type).Replace(key, members, expiresAtMs);
            foreach (var (name, deadlineMs) in deadlines ?? [])
                keyspace.Collections(type).SetDeadline(key, name, deadlineMs);
        }

        /// <summary>
        /// Stores a list of at least one element. The elements get new positions: a pop from an earlier copy under
        /// this key may still be in flight.
        /// </summary>
        public void StoreList(ReadOnlySpan<byte> key, IEnumerable<byte[]> elements, long expiresAtMs = 0) =>
            keyspace.Collections(KeyType.List).Replace(
                key, [.. elements.Select(element => (ListPosition.Next(keyspace.NextStamp()), element))], expiresAtMs);
    }
}
