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
        .Where(static type => type != KeyTypes.FieldDeadline).DefaultIfEmpty().Max();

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
        foreach (var entry in Entries.Values.Where(static e => e.Kind != EntryKind.Deleted).ToList())
        {
            var isDue = HasPassed(entry) || (entry.Type == KeyType.Hash && HasPassed(PartnerOf(entry)));
            if (entry.Kind != EntryKind.Value)
                Entries[entry.Id] = entry with { Kind = isDue ? EntryKind.Expired : EntryKind.Missing };
            else if (isDue && BitConverter.GetBytes(ContentHash.OfValue(entry.Value)) is var hash)
                Entries[entry.Id] = entry with { Kind = EntryKind.Expired, Value = hash };
        }

        bool HasPassed(Entry? entry) => entry is { ExpiresAtMs: not 0 } && entry.ExpiresAtMs <= nowMs;
    }

    public void Collect(ulong upToClock)
    {
        Remove(e => e.Version.Clock <= upToClock
            && (e.Kind == EntryKind.Deleted || (e.Kind == EntryKind.Expired && e.Type != KeyTypes.FieldDeadline)));
        Remove(e => e.Version.Clock <= upToClock && e.Kind == EntryKind.Expired && PartnerOf(e) is null);
    }

    /// <summary>The deadline entry that governs a field, or the field that one governs.</summary>
    public Entry? PartnerOf(Entry entry)
    {
        var isField = entry.Type == KeyType.Hash;
        var name = StorageKey.Parse(entry.Name).As(isField ? KeyTypes.FieldDeadline : KeyType.Hash).ToArray();
        var other = Entries.GetValueOrDefault(Convert.ToHexString(name));
        return (other?.Version > entry.Version) == isField ? other : null;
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
