using System.Buffers.Binary;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Tests.Collections;

/// <summary>
/// The entries under the key "k" as a plain dictionary: what a keyspace must show, however it packs them.
/// </summary>
internal sealed class PlainKey
{
    private long _arrivals;

    /// <summary>By storage key, in hexadecimal.</summary>
    public Dictionary<string, Entry> Entries { get; private init; } = new(StringComparer.Ordinal);

    public KeyType Type => Entries.Values.Where(static e => e.Kind == EntryKind.Value).Select(static e => e.Type)
        .DefaultIfEmpty().Max();

    public PlainKey Copy() => new() { Entries = new(Entries, StringComparer.Ordinal), _arrivals = _arrivals };

    public void Apply(Entry entry)
    {
        var old = Entries.GetValueOrDefault(entry.Id);
        if ((old ?? Entries.GetValueOrDefault(Convert.ToHexString("k"u8)))?.Version >= entry.Version)
            return;
        if (entry.Type == KeyType.None)
            Remove(e => e.Version <= entry.Version);
        Entries[entry.Id] = entry with { Arrival = old is { Kind: EntryKind.Value } ? old.Arrival : ++_arrivals };
    }

    public void Expire(long nowMs)
    {
        foreach (var due in Entries.Values.Where(e => e.Kind == EntryKind.Value && e.ExpiresAtMs != 0).ToList())
        {
            var hash = BitConverter.GetBytes(ContentHash.OfValue(due.Value));
            if (due.ExpiresAtMs <= nowMs)
                Entries[due.Id] = due with { Kind = EntryKind.Expired, Value = hash };
        }
    }

    public void Remove(Func<Entry, bool> matches)
    {
        foreach (var entry in Entries.Values.Where(matches).ToList())
            Entries.Remove(entry.Id);
    }

    /// <summary>The members that clients see, in their order.</summary>
    public List<Entry> Members()
    {
        var type = Type;
        return
        [
            .. Entries.Values.Where(e => e.Type == type && e.Kind == EntryKind.Value)
                .OrderBy(e => type < KeyType.SortedSet ? (ulong)e.Arrival : type == KeyType.SortedSet ? e.Score : 0)
                .ThenBy(static e => e.Id, StringComparer.Ordinal),
        ];
    }

    public sealed record Entry(
        KeyType Type, byte[] Member, VersionStamp Version, EntryKind Kind, long ExpiresAtMs, byte[] Value)
    {
        public byte[] Name { get; } = new StorageKey(0, "k"u8, Type, Member).ToArray();

        public string Id => field ??= Convert.ToHexString(Name);

        public long Arrival { get; init; }

        public ulong Score => BinaryPrimitives.TryReadUInt64BigEndian(Value, out var score) ? score : 0;

        public EntryView View => new(Version, Kind, ExpiresAtMs, Value);
    }
}
