using System.Runtime.InteropServices;

namespace KvStore.Core.Storage;

/// <summary>A record's role in a collection. The values are flags in its header.</summary>
[Flags]
internal enum RecordForm : uint
{
    /// <summary>Not part of a collection.</summary>
    Plain = 0,

    /// <summary>A member: it ends with links to its neighbours in the <see cref="MemberRing"/>.</summary>
    Member = 0x08,

    /// <summary>The key of a collection: it ends with the head of the <see cref="MemberRing"/>.</summary>
    Collection = 0x10,

    /// <summary>The key has no entry of its own: the record is not counted, digested or shown.</summary>
    Bare = 0x20,
}

/// <summary>The end of a record that is part of a collection: the head of a ring, or a member's links in it.</summary>
[StructLayout(LayoutKind.Explicit, Size = SizeBytes)]
internal unsafe struct RecordLinks
{
    public const int SizeBytes = 16;

    /// <summary>Of a key: its first member; null if it has none.</summary>
    [FieldOffset(0)]
    public Record* First;

    /// <summary>Of a key: how many members have a value, including expired ones that have not been found yet.</summary>
    [FieldOffset(8)]
    public int Live;

    /// <summary>Of a key: how many of those have an expiry.</summary>
    [FieldOffset(12)]
    public int Expiring;

    /// <summary>Of a member: the next one in the ring.</summary>
    [FieldOffset(0)]
    public Record* Next;

    /// <summary>Of a member: the previous one in the ring.</summary>
    [FieldOffset(8)]
    public Record* Previous;
}
