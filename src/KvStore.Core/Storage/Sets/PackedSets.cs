using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using KvStore.Core.Storage.Pages;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage.Sets;

/// <summary>
/// Small collections, each of which is one page in its key's record. Hashes and sets are in the order of arrival, and
/// the other types in their own order. The deadline entries of a hash are a second page, in no order.
/// </summary>
internal sealed unsafe class PackedSets(KeyTable keys, MemberCodec codec)
{
    // A command asks for the sums of its key several times.
    private PackedHeader* _summed;
    private long _summedAtChange;
    private MemberSums _sums;

    public MemberCodec Codec => codec;

    /// <summary>The type of the packed records that take members of a type.</summary>
    public static KeyType RecordTypeFor(KeyType type) => type == KeyTypes.FieldDeadline ? KeyType.Hash : type;

    /// <summary>Whether a key's own entry leaves the place of its value to members.</summary>
    public static bool MayShareRecord(in EntryView own) => own is { Kind: EntryKind.Deleted, Length: 0 };

    /// <summary>Whether the page of a place may take one more member of about this size.</summary>
    public static bool HasRoom(ref EntryPlace place, int bytes)
    {
        var length = place.Members.Length;
        return sizeof(PackedHeader) + length + bytes <= PageView.MaxBytes
            && (place.Exists || length == 0
                || HeaderOf(place.Key, place.Type == KeyTypes.FieldDeadline)->Count < PageView.MaxMembers);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static PackedHeader* HeaderOf(Record* key, bool ofDeadlines) =>
        ofDeadlines ? &Record.Deadlines(key)->Header : Record.Packed(key);

    public ref readonly MemberSums SumsOf(Record* key, bool ofDeadlines = false)
    {
        if (_summed == HeaderOf(key, ofDeadlines) && _summedAtChange == keys.Changes)
            return ref _sums;
        _summed = HeaderOf(key, ofDeadlines);
        (_summedAtChange, _sums) = (keys.Changes, default);
        var page = ofDeadlines ? Record.DeadlineEntries(key) : Record.Members(key);
        for (var at = page.Start; at < page.End;)
        {
            var member = MemberCodec.HeaderOf(page, at);
            _sums.Add(codec.VersionOf(member), member.Kind, member.ExpiresAtMs);
            _sums.Tally.ColdBytes += MemberCodec.ColdBytesOf(page.Type, member);
            at = member.Value + member.ValueLength;
        }
        return ref _sums;
    }

    /// <summary>Finds a member of the record's type, or where it would be added.</summary>
    public void Find(ref EntryPlace place, ReadOnlySpan<byte> member)
    {
        var page = place.Members;
        byte* at;
        if (page.Type is <= KeyType.SortedSet or KeyTypes.FieldDeadline)
        {
            at = PackedName.Find(page, page.Start, page.End, member);
            place.Exists = at < page.End;
        }
        else
        {
            at = SortKey.OfName(member)
                .LowerBound(page, page.Start, page.End, codec.Incarnations, out place.Exists, out _);
        }
        place.Offset = (int)(at - page.Start);
    }

    /// <summary>Writes a member. A tombstone stays at its offset, unless it is given a place in the order.</summary>
    /// <param name="place">Where it is, or would be added.</param>
    /// <param name="member">Its sequence number is its place in the order of arrival, from 1; 0 for the usual
    /// one.</param>
    /// <param name="hadValue">Whether it replaces a value.</param>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public void Write(ref EntryPlace place, in PageMember member, bool hadValue)
    {
        var encoded = codec.Encode(place.Members, member.Name, member.Entry, sequence: 0);
        var hasValue = member.Entry.Kind == EntryKind.Value;
        var moves = place.Type == KeyType.SortedSet
            ? hasValue
            : place.Type < KeyType.SortedSet && (member.Sequence != 0 || (hasValue && !hadValue));
        if (place.Type == KeyTypes.FieldDeadline)
            AdmitDeadline(ref place, hasValue ? member.Entry.ExpiresAtMs : 0);
        if (moves && place.Exists)
            Splice(ref place, replaces: true, []);
        if (moves)
            place.Offset = OffsetOf(place.Members, member);
        Splice(ref place, replaces: place.Exists && !moves, encoded);
    }

    /// <summary>Removes a member. The next one gets its offset.</summary>
    public void Remove(ref EntryPlace place) => Splice(ref place, replaces: true, []);

    /// <summary>
    /// Writes a deletion that is older than the key's members, and encodes them against its version. Snapshots and sync
    /// sessions bring it after them.
    /// </summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public void Rebase(ref EntryPlace place, in EntryView deletion)
    {
        var body = new List<byte>(Record.Body(place.Key).Length);
        if (Record.HasPackedDeadlines(place.Key))
        {
            Encode(Record.DeadlineEntries(place.Key), deletion.Version, body);
            var header = (*Record.Deadlines(place.Key)) with { Length = checked((ushort)body.Count) };
            body.InsertRange(0, new ReadOnlySpan<byte>(&header, sizeof(PackedDeadlines)));
        }
        body.AddRange(new ReadOnlySpan<byte>(Record.Packed(place.Key), sizeof(PackedHeader)));
        Encode(Record.Members(place.Key), deletion.Version, body);
        var own = new EntryView(deletion.Version, deletion.Kind, deletion.ExpiresAtMs, CollectionsMarshal.AsSpan(body));
        place.Key = keys.Rewrite(place.Key, place.Hash, own, place.Key->Form & ~RecordForm.Bare);
    }

    /// <summary>Removes the header of a record's deadline entries if none is left.</summary>
    public void TidyDeadlines(ref EntryPlace place)
    {
        var deadlines = Record.Deadlines(place.Key);
        if (Record.HasPackedDeadlines(place.Key) && deadlines->Length == 0)
            place.Key = keys.Splice(place.Key, place.Hash, (byte*)deadlines, sizeof(PackedDeadlines), []);
    }

    private static void Count(PackedHeader* header, ReadOnlySpan<byte> member, int by)
    {
        if (member.IsEmpty)
            return;
        var flags = PageView.FlagsOf(member);
        header->Count += (byte)by;
        header->Live += (byte)((flags & PageView.DeadFlag) == 0 ? by : 0);
        header->Extended += (byte)((flags & PageView.ExtendedFlag) != 0 ? by : 0);
    }

    private void Encode(in PageView page, VersionStamp newBase, List<byte> into)
    {
        var to = page with { BaseClock = newBase.Clock, BaseIndex = codec.Incarnations.IndexOf(newBase.Incarnation) };
        var mark = codec.Scratch.Mark;
        for (var at = page.Start; at < page.End; at = PageView.Next(at), codec.Scratch.Release(mark))
        {
            var entry = codec.EntryOf(page, MemberCodec.HeaderOf(page, at));
            into.AddRange(codec.Encode(to, codec.NameOf(page, at), entry, sequence: 0));
        }
    }

    private void AdmitDeadline(ref EntryPlace place, long deadlineMs)
    {
        if (!Record.HasPackedDeadlines(place.Key))
        {
            ReadOnlySpan<PackedDeadlines> empty = [new() { Header = new() { Type = KeyTypes.FieldDeadline } }];
            var at = (byte*)Record.Deadlines(place.Key);
            place.Key = keys.Splice(place.Key, place.Hash, at, oldLength: 0, MemoryMarshal.AsBytes(empty));
        }
        var deadlines = Record.Deadlines(place.Key);
        var others = deadlines->Header.Live - (place is { Exists: true, Header.Kind: EntryKind.Value } ? 1 : 0);
        if (others == 0)
            deadlines->EarliestMs = long.MaxValue;
        if (deadlineMs != 0)
            deadlines->EarliestMs = Math.Min(deadlines->EarliestMs, deadlineMs);
    }

    private int OffsetOf(in PageView page, in PageMember member)
    {
        if (page.Type != KeyType.SortedSet)
            return member.Sequence == 0 ? page.Length : page.OffsetOf((int)Math.Min(member.Sequence - 1, int.MaxValue));
        var key = new SortKey(SortKey.ScoreOf(member.Entry.Value), member.Name);
        return (int)(key.LowerBound(page, page.Start, page.End, codec.Incarnations, out _, out _) - page.Start);
    }

    private void Splice(ref EntryPlace place, bool replaces, ReadOnlySpan<byte> member)
    {
        var page = place.Members;
        var old = replaces ? page.MemberAt(place.Offset) : [];
        var header = HeaderOf(place.Key, page.Type == KeyTypes.FieldDeadline);
        Count(header, old, -1);
        Count(header, member, +1);
        if (page.Type == KeyTypes.FieldDeadline)
            Record.Deadlines(place.Key)->Length = checked((ushort)(page.Length + member.Length - old.Length));
        place.Key = keys.Splice(place.Key, place.Hash, page.Start + place.Offset, old.Length, member);
    }
}
