using System.Runtime.InteropServices;
using KvStore.Core.Storage.Pages;
using KvStore.Core.Storage.Sets;
using KvStore.Core.Storage.Sweeps;

namespace KvStore.Core.Storage.Cold;

/// <summary>
/// Exchanges the values of a keyspace with their <see cref="ColdValue"/>s. That changes no version, digest or order,
/// and is no change to listeners or to an undo log, so no savepoint may be open.
/// </summary>
internal sealed unsafe class ColdEntries(Keyspace keyspace)
{
    private const int PartitionBits = 6;

    /// <summary>Whether the entries of a type may be cold. No order in the keyspace uses their values.</summary>
    public static bool MayBeCold(KeyType type) =>
        type is KeyType.None or KeyType.Hash or KeyType.Json or KeyType.Chunks;

    /// <summary>Finds an entry that has a value. This is no use of its key.</summary>
    public bool TryFind(scoped ReadOnlySpan<byte> name, out EntryPlace place, out EntryView entry)
    {
        place = keyspace.Find(name, out var partition);
        entry = place.Exists ? place.Read(partition.Codec) : default;
        return place.Exists && entry.Kind == EntryKind.Value;
    }

    /// <summary>Describes the value at a place, which has no position yet.</summary>
    public static ColdValue Describe(EntryPlace place, ulong hash, int length) => new(
        hash, length, (uint)(place.Hash << PartitionBits) | (uint)(place.Slot / Keyspace.SlotsPerPartition), 0, 0);

    /// <summary>Frees the bytes of a value. The place is invalid afterwards.</summary>
    public void Cool(ref EntryPlace place, ReadOnlySpan<byte> name, in EntryView entry, ColdValue cold)
    {
        var stored = new StoredValue(MemoryMarshal.AsBytes(new ReadOnlySpan<ColdValue>(in cold)), keyspace.Cold);
        if (!Exchange(ref place, name, new(entry.Version, entry.Kind, entry.ExpiresAtMs, stored)))
            return;
        // A long member has a page to itself, which now fits into those on both sides.
        for (var side = 0; side < 2 && place.Page != null; side++, place = keyspace.Find(name, out _))
            keyspace.PartitionOf(place.Slot).Large.Tidy(place.Page, mayMerge: true);
    }

    /// <summary>Gives a cold value its bytes back. The place is invalid afterwards.</summary>
    public bool Warm(ref EntryPlace place, ReadOnlySpan<byte> name, in EntryView entry, ReadOnlySpan<byte> value) =>
        Exchange(ref place, name, new(entry.Version, entry.Kind, entry.ExpiresAtMs, value));

    /// <summary>Changes the positions of a cold value. Nothing moves, so a walk's visitor may call this.</summary>
    public static void Update(EntryPlace place, ColdValue cold)
    {
        var page = place.Page;
        var before = page == null ? 0 : page->ChecksumOf(page->View.MemberAt(place.Offset));
        fixed (byte* own = Record.Body(place.Key))
            *(ColdValue*)(place.IsMember ? place.Header.Value : own) = cold;
        if (page != null)
            page->Checksum += page->ChecksumOf(page->View.MemberAt(place.Offset)) - before;
    }

    /// <summary>The bytes of a key's cold values.</summary>
    public static long BytesOf(Partition partition, Record* key)
    {
        var bytes = key == null ? 0L : Record.ColdBytes(key);
        for (var set = partition.MembersOf(key).First; set.Exists; set = set.Next)
            bytes += MayBeCold(set.Type) ? set.Sums.Tally.ColdBytes : 0;
        return bytes;
    }

    /// <summary>The bytes of the cold values under a storage key.</summary>
    public long BytesOf(ReadOnlySpan<byte> key)
    {
        var place = keyspace.Find(key, out var partition);
        return place.Key == null || place.Key->Form == RecordForm.Plain
            ? place.Key == null ? 0 : Record.ColdBytes(place.Key)
            : BytesOf(partition, place.Key);
    }

    /// <summary>The storage keys of a key's first cold members, up to about so many bytes and members passed.</summary>
    public List<byte[]>? MembersOf(ReadOnlySpan<byte> key, long maxBytes, int maxPassed)
    {
        var place = keyspace.Find(key, out var partition);
        if (partition.MembersOf(place.Key).WithValues is not { Exists: true, Sums.Tally.ColdBytes: > 0 } set)
            return null;
        List<byte[]> names = [];
        for (var walk = new PlaceWalk(place, set); maxBytes > 0 && maxPassed-- > 0 && walk.MoveNext();)
        {
            if (MemberCodec.ColdBytesOf(set.Type, walk.Place.Header) is not (> 0 and var bytes))
                continue;
            maxBytes -= bytes;
            names.Add(NameAt(partition, walk.Place));
        }
        return names;
    }

    /// <summary>The storage key of the cold value that is read at a position; null if there is none.</summary>
    public byte[]? NameOf(in ColdValue value, ulong position)
    {
        var partition = keyspace.PartitionOf((int)(value.KeyHash % Keyspace.Partitions) * Keyspace.SlotsPerPartition);
        for (var link = partition.Keys.Buckets[value.KeyHash >> PartitionBits]; link != 0;)
        {
            var key = new EntryPlace { Key = KeyTable.RecordAt(link) }.Own;
            link = key.Key->Next;
            if (key.Key->IsCold && IsAt(key))
                return NameAt(partition, key);
            for (var set = partition.MembersOf(key.Key).First; set.Exists; set = set.Next)
            {
                for (var walk = new PlaceWalk(key, set); set.Sums.Tally.ColdBytes > 0 && walk.MoveNext();)
                {
                    if (MemberCodec.ColdBytesOf(set.Type, walk.Place.Header) > 0 && IsAt(walk.Place))
                        return NameAt(partition, walk.Place);
                }
            }
        }
        return null;

        bool IsAt(EntryPlace place) => keyspace.Cold.PositionOf(place.Read(partition.Codec).Stored.Cold) == position;
    }

    // Not by Partition.NameOf, whose buffer the reader of a value may be using.
    private static byte[] NameAt(Partition partition, EntryPlace place)
    {
        if (!place.IsMember)
            return Record.Key(place.Key).ToArray();
        var owner = StorageKey.Parse(Record.Key(place.Key));
        var member = partition.Codec.NameOf(place.Members, place.Members.Start + place.Offset);
        return new StorageKey(owner.Database, owner.Key, place.Type, member).ToArray();
    }

    // A write would take the member of a retired set back into its collection.
    private bool Exchange(ref EntryPlace place, ReadOnlySpan<byte> name, in EntryView entry)
    {
        if (Expirer.IsRetired(place))
            return false;
        keyspace.PartitionOf(place.Slot).Write(ref place, name, entry);
        return true;
    }
}
