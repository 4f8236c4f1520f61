using System.Numerics;
using KvStore.Core.Memory;
using KvStore.Core.Storage.Pages;

namespace KvStore.Core.Storage.Documents;

/// <summary>
/// Patches the page of a large document in place. Its checksum and digest take a pass over all of it, so they stay
/// outdated until they are needed. Meanwhile a parity byte detects corruption.
/// </summary>
internal static unsafe class DocumentPage
{
    /// <summary>A page that grows gets this fraction of spare room, so that few patches move it.</summary>
    private const int SpareDivisor = 32;

    public static bool IsLarge(EntryPlace place) =>
        place is { Exists: true, Type: KeyType.Json } && place.Page != null && place.Set->Sums.Tally.Count == 1
        && place.Header.ValueLength > PageView.MaxBytes;

    /// <summary>Returns the parity. Until <see cref="Settle"/>, the checksum is 0 unless the page is corrupt.</summary>
    public static byte Unsettle(Page* page)
    {
        page->Checksum -= page->DeriveChecksum();
        return ParityOf(new(page->Bytes, page->Length));
    }

    /// <summary>Updates the checksum and the digests. Those of a corrupt page stay wrong, for the scrub.</summary>
    public static void Settle(Partition partition, EntryPlace place, byte parity)
    {
        var page = place.Page;
        var error = page->Checksum | (byte)(parity ^ ParityOf(new(page->Bytes, page->Length)));
        page->Checksum = page->DeriveChecksum() + error;
        var name = DocumentStore.NameOf(Record.Key(place.Key));
        var term = ContentHash.DigestTerm(name, place.Read(partition.Codec)) + error;
        var key = partition.PlaceOf(place.Key);
        partition.Digests.Add(key.Slot, key.Hash, term - place.Set->Digest);
        place.Set->Digest = term;
    }

    /// <summary>Applies a patch, with an entry's version and deadline. Returns the change of the parity.</summary>
    public static byte Write(Partition partition, Arena arena, EntryPlace place, in EntryView entry, Patch patch)
    {
        var page = place.Page;
        Recount(partition, place, entry);
        var headBytes = page->Length - patch.BaseLength;
        List<Splice> splices = [new(0, headBytes, Rebase(partition.Codec, page, entry, patch.Length))];
        foreach (var splice in patch.Splices)
            splices.Add(splice with { Offset = headBytes + splice.Offset });
        byte parity = 0;
        foreach (var splice in splices)
            parity ^= (byte)(ParityOf(new(page->Bytes + splice.Offset, splice.Removed)) ^ ParityOf(splice.Inserted));
        Rewrite(arena, place, new(patch.Base, page->Length, splices));
        partition.TallyKey(place.Key, +1);
        return parity;
    }

    // Leaves the key out of the counts.
    private static void Recount(Partition partition, EntryPlace place, in EntryView entry)
    {
        ref var sums = ref place.Set->Sums;
        partition.NoteWrite(place.Hash, entry);
        partition.TallyKey(place.Key, -1);
        partition.Counts.AddMembers(sums.Tally, arePaged: true, -1);
        sums.Tally = default;
        sums.Add(entry.Version, EntryKind.Value, entry.ExpiresAtMs);
        partition.Counts.AddMembers(sums.Tally, arePaged: true, +1);
    }

    // Returns the member's bytes before its value. With its version as the base, they seldom change their length.
    private static byte[] Rebase(MemberCodec codec, Page* page, in EntryView entry, int valueBytes)
    {
        page->BaseClock = entry.Version.Clock;
        page->BaseIndex = codec.Incarnations.IndexOf(entry.Version.Incarnation);
        return codec.EncodeHead(page->View, OpenDocument.Member, entry, valueBytes);
    }

    private static void Rewrite(Arena arena, EntryPlace place, Patch patch)
    {
        var page = place.Page;
        var length = patch.Length;
        var capacity = length <= page->Capacity && length >= page->Capacity - (page->Capacity / 4)
            ? page->Capacity
            : Arena.Capacity(length + (length / SpareDivisor));
        var bytes = capacity == page->Capacity ? page->Bytes : arena.Allocate(capacity);
        patch.Apply(new(page->Bytes, page->Length), new(bytes, length));
        if (bytes != page->Bytes)
            arena.Free(page->Bytes, page->Capacity);
        place.Set->Names.Bytes += capacity - page->Capacity;
        place.Set->Names.Remember(page, 0);
        page->Bytes = bytes;
        (page->Length, page->Capacity, page->Hint, page->LiveBeforeHint) = (length, capacity, 0, 0);
    }

    private static byte ParityOf(ReadOnlySpan<byte> bytes)
    {
        var (lanes, parity) = (Vector<byte>.Zero, (byte)0);
        for (; bytes.Length >= Vector<byte>.Count; bytes = bytes[Vector<byte>.Count..])
            lanes ^= new Vector<byte>(bytes);
        for (var i = 0; i < Vector<byte>.Count && lanes != Vector<byte>.Zero; i++)
            parity ^= lanes[i];
        foreach (var next in bytes)
            parity ^= next;
        return parity;
    }
}
