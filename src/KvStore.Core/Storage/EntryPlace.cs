using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using KvStore.Core.Storage.Pages;
using KvStore.Core.Storage.Sets;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage;

/// <summary>
/// Where an entry is in a <see cref="Partition"/>, or where it would be added. Any write to its key, other than through
/// this place, makes it invalid.
/// </summary>
[StructLayout(LayoutKind.Auto)]
internal unsafe struct EntryPlace
{
    /// <summary>The record of the key; null if there is none.</summary>
    public Record* Key;

    /// <summary>The hash by which the key is found.</summary>
    public ulong Hash;

    /// <summary>The page of a member of a large set; otherwise null.</summary>
    public Page* Page;

    /// <summary>Of a member, in its page.</summary>
    public int Offset;

    public int Slot;

    /// <summary>Where a member's own name begins in its storage key, after a lookup; otherwise 0.</summary>
    public int MemberAt;

    /// <summary>
    /// <see cref="KeyType.None"/> for the key's own entry, <see cref="KeyTypes.Expiry"/>, or the type of a member.
    /// </summary>
    public KeyType Type;

    public bool Exists;

    public readonly bool IsMember => Type is not (KeyType.None or KeyTypes.Expiry);

    /// <summary>Whether it is the own entry of a key that has neither members nor an expiry entry.</summary>
    public readonly bool IsOfPlainRecord => Type == KeyType.None && (Key == null || Key->Form == RecordForm.Plain);

    public readonly LargeSet* Set => Page == null ? null : (LargeSet*)Page->Owner;

    /// <summary>The page of a member.</summary>
    public readonly PageView Members
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => Page != null ? Page->View
            : Type == KeyTypes.FieldDeadline ? Record.DeadlineEntries(Key)
            : Record.Members(Key);
    }

    /// <summary>Whether the offset is before the end of the page.</summary>
    public readonly bool IsInPage => Offset < Members.Length;

    public readonly MemberHeader Header
    {
        [MethodImpl(MethodImplOptions.NoInlining)]
        get
        {
            var members = Members;
            return MemberCodec.HeaderOf(members, members.Start + Offset);
        }
    }

    /// <summary>The record of the key's own entry or its expiry entry.</summary>
    public readonly Record* Whole => Type == KeyType.None ? Key : Record.Head(Key)->Expiry;

    /// <summary>The place of the key's own entry.</summary>
    public readonly EntryPlace Own =>
        new() { Key = Key, Hash = Hash, Slot = Slot, Exists = Key != null && !Key->IsBare };

    /// <summary>The place of the key's expiry entry.</summary>
    public readonly EntryPlace Expiry =>
        Own with { Type = KeyTypes.Expiry, Exists = Key != null && Key->HasHead && Record.Head(Key)->Expiry != null };

    /// <summary>The place of the first packed deadline entry. Its page is empty if the key has none.</summary>
    public readonly EntryPlace FirstDeadline => Own with { Type = KeyTypes.FieldDeadline, Exists = true };

    /// <summary>The place of the first member of a set of this key.</summary>
    public readonly EntryPlace FirstIn(in MemberSet set) =>
        set.IsPackedDeadlines ? FirstDeadline : FirstOf(set.Large == null ? null : set.Large->Names.First);

    /// <summary>The place of the first member of a page of this key, or of its packed members for null.</summary>
    public readonly EntryPlace FirstOf(Page* page) =>
        Own with { Page = page, Type = page == null ? Record.Packed(Key)->Type : page->Type, Exists = true };

    /// <summary>The entry, which must exist, as it was written.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly EntryView Read(MemberCodec codec) =>
        IsMember ? ReadMember(codec) : Record.View(Whole, codec);

    /// <summary>The version of the entry; None if there is none.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly VersionStamp Version(MemberCodec codec) =>
        !Exists ? VersionStamp.None : IsMember ? VersionOfMember(codec) : Record.Version(Whole, codec.Incarnations);

    /// <summary>The version of the key's own entry; None if there is none.</summary>
    public readonly VersionStamp OwnVersion(MemberCodec codec) =>
        Key == null || Key->IsBare ? VersionStamp.None : Record.Version(Key, codec.Incarnations);

    /// <summary>Moves on to the next member of the page.</summary>
    public void Skip() => Offset += Members.MemberAt(Offset).Length;

    [MethodImpl(MethodImplOptions.NoInlining)]
    private readonly EntryView ReadMember(MemberCodec codec)
    {
        var members = Members;
        return codec.EntryOf(members, MemberCodec.HeaderOf(members, members.Start + Offset));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private readonly VersionStamp VersionOfMember(MemberCodec codec)
    {
        var members = Members;
        var at = PageView.HeadOf(members.Start + Offset, out _);
        var stamp = PackedName.ReadVersion(members, ref at);
        return new(stamp.Clock, codec.Incarnations[stamp.Index]);
    }
}
