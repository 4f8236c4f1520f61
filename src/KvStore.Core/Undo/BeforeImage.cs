using System.Runtime.InteropServices;
using KvStore.Core.Memory;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Cold;
using KvStore.Core.Storage.Sets;
using KvStore.Core.Versioning;

namespace KvStore.Core.Undo;

/// <summary>
/// One step of an <see cref="UndoLog"/>: an entry as it was, the members that a key had packed, or a dropped set. A
/// storage key and a value follow it. It lies in the keyspace's arena, so deleting many keys reuses their memory for
/// their images.
/// </summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct BeforeImage
{
    /// <summary>The step before this one; null for the first.</summary>
    public BeforeImage* Previous;

    /// <summary>The set that was dropped; otherwise null.</summary>
    public LargeSet* Dropped;

    /// <summary>None if there was no entry.</summary>
    public VersionStamp Version;

    /// <summary>For a member of a large set: the <see cref="MemberSums.Newest"/> of that set; otherwise None.</summary>
    public VersionStamp NewestOfSet;

    /// <summary>The same for its <see cref="MemberSums.NewestValueClock"/>.</summary>
    public ulong NewestValueClockOfSet;

    /// <summary>A member's place in the order of arrival.</summary>
    public uint Sequence;

    /// <summary>
    /// The type of packed members, whose page is the value and whose base is the version; otherwise
    /// <see cref="KeyType.None"/>.
    /// </summary>
    public KeyType Packed;

    /// <summary>True if <see cref="Sequence"/> is a place in a packed page, which must then stay packed.</summary>
    public bool WasPacked;

    /// <summary>True if the value is a patch that leads back to the entry.</summary>
    public bool IsPatch;

    /// <summary>
    /// True if the key had no members but those of <see cref="Dropped"/>, which is a copy. The value has the ids of the
    /// original's pages.
    /// </summary>
    public bool IsWhole;

    private bool _isCold;
    private EntryKind _kind;
    private long _expiresAtMs;
    private int _keyLength;
    private int _valueLength;

    public readonly int Size => sizeof(BeforeImage) + _keyLength + _valueLength;

    public static BeforeImage* Allocate(Arena arena, ReadOnlySpan<byte> key, in EntryView entry)
    {
        var image = (BeforeImage*)arena.Allocate(sizeof(BeforeImage) + key.Length + entry.Stored.Raw.Length);
        *image = new BeforeImage
        {
            Version = entry.Version,
            _isCold = entry.Stored.IsCold,
            _kind = entry.Kind,
            _expiresAtMs = entry.ExpiresAtMs,
            _keyLength = key.Length,
            _valueLength = entry.Stored.Raw.Length,
        };
        key.CopyTo(new Span<byte>(image + 1, key.Length));
        entry.Stored.Raw.CopyTo(new Span<byte>(ValueOf(image), entry.Stored.Raw.Length));
        return image;
    }

    public static ReadOnlySpan<byte> Key(BeforeImage* image) => new(image + 1, image->_keyLength);

    public static byte* ValueOf(BeforeImage* image) => (byte*)(image + 1) + image->_keyLength;

    public static EntryView Entry(BeforeImage* image, ColdReader? reader = null) => new(
        image->Version,
        image->_kind,
        image->_expiresAtMs,
        new StoredValue(new(ValueOf(image), image->_valueLength), image->_isCold ? reader : null));
}
