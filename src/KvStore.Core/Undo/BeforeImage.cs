using System.Runtime.InteropServices;
using KvStore.Core.Memory;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Undo;

/// <summary>
/// One step of an <see cref="UndoLog"/>: an entry as it was, or a dropped set. The entry's storage key and value follow
/// it. It lies in the keyspace's arena, so deleting many keys reuses their memory for their images.
/// </summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct BeforeImage
{
    /// <summary>The step before this one; null for the first.</summary>
    public BeforeImage* Previous;

    /// <summary>The set that was dropped; null for the image of an entry.</summary>
    public MemberSet* Dropped;

    /// <summary>None if there was no entry.</summary>
    public VersionStamp Version;

    /// <summary>A member's place in the order of arrival.</summary>
    public uint Sequence;

    /// <summary>For a member: the <see cref="MemberSet.Newest"/> of its set; None if there was no set.</summary>
    public VersionStamp NewestOfSet;

    /// <summary>For a member: the <see cref="MemberSet.NewestValueClock"/> of its set.</summary>
    public ulong NewestValueClockOfSet;

    private EntryKind _kind;
    private long _expiresAtMs;
    private int _keyLength;
    private int _valueLength;

    public readonly int Size => sizeof(BeforeImage) + _keyLength + _valueLength;

    public static BeforeImage* Allocate(Arena arena, ReadOnlySpan<byte> key, in EntryView entry)
    {
        var image = (BeforeImage*)arena.Allocate(sizeof(BeforeImage) + key.Length + entry.Value.Length);
        *image = new BeforeImage
        {
            Version = entry.Version,
            _kind = entry.Kind,
            _expiresAtMs = entry.ExpiresAtMs,
            _keyLength = key.Length,
            _valueLength = entry.Value.Length,
        };
        key.CopyTo(new Span<byte>(image + 1, key.Length));
        entry.Value.CopyTo(new Span<byte>((byte*)(image + 1) + key.Length, entry.Value.Length));
        return image;
    }

    public static ReadOnlySpan<byte> Key(BeforeImage* image) => new(image + 1, image->_keyLength);

    public static EntryView Entry(BeforeImage* image) => new(
        image->Version,
        image->_kind,
        image->_expiresAtMs,
        new ReadOnlySpan<byte>((byte*)(image + 1) + image->_keyLength, image->_valueLength));
}
