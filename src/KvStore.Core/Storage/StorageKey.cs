using System.Diagnostics.CodeAnalysis;
using KvStore.Core.Memory;

namespace KvStore.Core.Storage;

/// <summary>
/// The name of an entry. Clients see databases, and collections whose members are entries of their own. Entries
/// have one flat namespace, so that versions, digests, sessions and the log need to know about neither.
/// <code>
///   key                        a key of database 0 that does not begin with FF, as the client gave it
///   FF 0d key                  any other key, of database d
///   FF td length key member    a member of the collection under a key of database d; the key's length is a varint
///   FF Ed length key field     the deadline entry of a field of a hash
///   FF Fd length key "x"       the expiry entry of a key, which is stored and replicated like a member
///   FF D0 h ...                any of these from its second byte on, in database 16 h + d; h is from 1 to 63
/// </code>
/// The half byte t is the collection's <see cref="KeyType"/> minus 1.
/// </summary>
public readonly ref struct StorageKey
{
    /// <summary>The databases whose number fits in the tag.</summary>
    public const int FirstDatabases = 16;

    /// <summary>The most databases that there can be.</summary>
    public const int MaxDatabases = 1024;

    /// <summary>The most that encoding adds to a key and a member's name.</summary>
    public const int MaxOverheadBytes = 2 + EscapeBytes + MaxVarintBytes;

    private const byte Marker = 0xFF;
    private const byte Escape = 0xD0;
    private const int EscapeBytes = 2;
    private const byte DatabaseMask = 0x0F;
    private const int TypeShift = 4;
    private const int MaxVarintBytes = 5;

    /// <summary>Names a key, or one member of the collection under it.</summary>
    /// <param name="database">Below <see cref="MaxDatabases"/>.</param>
    /// <param name="key">The key as the client gave it.</param>
    /// <param name="collection">The type of the collection; <see cref="KeyType.None"/> to name the key itself.</param>
    /// <param name="member">The name of the member; empty to name the key itself.</param>
    public StorageKey(
        int database, ReadOnlySpan<byte> key, KeyType collection = KeyType.None, ReadOnlySpan<byte> member = default)
    {
        Database = database;
        Key = key;
        Collection = collection;
        Member = member;
    }

    /// <summary>Below <see cref="MaxDatabases"/>.</summary>
    public int Database { get; }

    /// <summary>The key as the client gave it.</summary>
    public ReadOnlySpan<byte> Key { get; }

    /// <summary>The type of the collection that a member belongs to; <see cref="KeyType.None"/> for a key.</summary>
    public KeyType Collection { get; }

    /// <summary>The name of a member; empty for a key.</summary>
    public ReadOnlySpan<byte> Member { get; }

    /// <summary>Whether this names a member of a collection rather than a key.</summary>
    public bool IsMember => Collection != KeyType.None;

    /// <summary>The name of the key: for a member that of its collection, otherwise this name itself.</summary>
    public StorageKey Owner => new(Database, Key);

    /// <summary>Whether this names the expiry entry of a key. <see cref="IsMember"/> is true for it too.</summary>
    public bool IsExpiry => Collection == KeyTypes.Expiry;

    /// <summary>The name of the key's expiry entry.</summary>
    public StorageKey Expiry => new(Database, Key, KeyTypes.Expiry, "x"u8);

    /// <summary>Whether this names the deadline entry of a field. <see cref="IsMember"/> is true for it too.</summary>
    public bool IsFieldDeadline => Collection == KeyTypes.FieldDeadline;

    /// <summary>The member of the same name and another type: a field's deadline entry, or the reverse.</summary>
    public StorageKey As(KeyType collection) => new(Database, Key, collection, Member);

    /// <summary>Whether an encoded storage key names an expiry entry.</summary>
    public static bool NamesExpiry(ReadOnlySpan<byte> name) =>
        name.Length >= 2 && name[0] == Marker && Parse(name).IsExpiry;

    /// <summary>Whether a key of this database is its own storage key.</summary>
    public static bool IsPlain(int database, ReadOnlySpan<byte> key) =>
        database == 0 && (key.IsEmpty || key[0] != Marker);

    /// <summary>False if an encoded storage key is certainly a key of database 0.</summary>
    public static bool IsMarked(ReadOnlySpan<byte> name) => name.Length >= 2 && name[0] == Marker;

    /// <summary>Whether an encoded storage key names a member of a collection.</summary>
    public static bool NamesMember(ReadOnlySpan<byte> name) =>
        name.Length >= 2 && name[0] == Marker && Parse(name).IsMember;

    /// <summary>The hash by which a keyspace with this seed finds an encoded storage key.</summary>
    public static ulong Hash(ReadOnlySpan<byte> name, ulong seed) => ByteHash.Of(name, seed);

    /// <summary>The database of an entry.</summary>
    public static int DatabaseOf(ReadOnlySpan<byte> name) =>
        name.Length < 2 || name[0] != Marker ? 0 : Parse(name).Database;

    /// <summary>Decodes a storage key. Bytes that match none of the forms are a key of database 0.</summary>
    public static StorageKey Parse(ReadOnlySpan<byte> name)
    {
        if (name.Length < 2 || name[0] != Marker)
            return new StorageKey(0, name);
        var at = TagAt(name);
        var type = TypeOf(name[at]);
        var database = (name[at] & DatabaseMask) + (at == 1 ? 0 : name[2] * FirstDatabases);
        var rest = name[(at + 1)..];
        if (type == KeyType.String)
            return new StorageKey(database, rest);
        return TryReadLength(ref rest, out var length)
            && (type.IsCollection() || type == KeyTypes.FieldDeadline
                || (type == KeyTypes.Expiry && rest[length..] is [(byte)'x']))
            ? new StorageKey(database, rest[..length], type, rest[length..])
            : new StorageKey(0, name);
    }

    /// <summary>
    /// Encodes the name. The result is <see cref="Key"/> itself if that is plain, else in the buffer.
    /// </summary>
    /// <param name="buffer">Grows as needed, and may be empty. The key and the member must not point into it.</param>
    public ReadOnlySpan<byte> In(scoped ref byte[] buffer)
    {
        ArgumentNullException.ThrowIfNull(buffer);
        if (!IsMember && IsPlain(Database, Key))
            return Key;
        var size = Key.Length + Member.Length + MaxOverheadBytes;
        if (buffer.Length < size)
            buffer = new byte[size];
        return buffer.AsSpan(0, WriteMarked(buffer));
    }

    /// <summary>Encodes the name into a new array.</summary>
    public byte[] ToArray()
    {
        byte[] buffer = [];
        return In(ref buffer).ToArray();
    }

    /// <summary>
    /// The key as the client gave it. It decides the slot, so members are in their collection's slot.
    /// </summary>
    internal static ReadOnlySpan<byte> ClientKey(ReadOnlySpan<byte> name) =>
        name.Length < 2 || name[0] != Marker ? name : Parse(name).Key;

    /// <summary>Encodes what precedes the own name of each member of a collection, and returns its length.</summary>
    internal static int WritePrefix(int database, ReadOnlySpan<byte> key, KeyType type, ref byte[] buffer)
    {
        if (buffer.Length < key.Length + MaxOverheadBytes)
            buffer = new byte[key.Length + MaxOverheadBytes];
        return WritePrefix(database, key, type, buffer);
    }

    /// <summary>False, without parsing, unless a name has the tag of a key's or field's deadline entry.</summary>
    internal static bool MayNameDeadline(ReadOnlySpan<byte> name) =>
        IsMarked(name) && TypeOf(name[TagAt(name)]) >= KeyTypes.FieldDeadline;

    private static int TagAt(ReadOnlySpan<byte> name) =>
        name is [_, Escape, > 0 and < MaxDatabases / FirstDatabases, _, ..] ? 1 + EscapeBytes : 1;

    private static KeyType TypeOf(byte tag) => KeyType.String + (byte)(tag >> TypeShift);

    private int WriteMarked(Span<byte> destination)
    {
        if (Database is < 0 or >= MaxDatabases)
            throw new InvalidOperationException($"There is no database {Database}.");
        if (IsMember && !IsExpiry && !Collection.IsCollection() && !IsFieldDeadline)
            throw new InvalidOperationException($"A key of type {Collection} has no members.");
        var at = WritePrefix(Database, Key, Collection, destination);
        return at + ShortCopy.Copy(Member, destination[at..]).Length;
    }

    private static int WritePrefix(int database, ReadOnlySpan<byte> key, KeyType type, Span<byte> destination)
    {
        var isMember = type != KeyType.None;
        destination[0] = Marker;
        var at = 1;
        if (database >= FirstDatabases)
        {
            destination[at++] = Escape;
            destination[at++] = (byte)(database / FirstDatabases);
        }
        destination[at++] = (byte)((isMember ? (type - KeyType.String) << TypeShift : 0) | (database & DatabaseMask));
        at += isMember ? WriteLength(destination[at..], key.Length) : 0;
        return at + ShortCopy.Copy(key, destination[at..]).Length;
    }

    private static int WriteLength(Span<byte> destination, int length)
    {
        var at = 0;
        for (var rest = (uint)length; ; rest >>= 7)
        {
            destination[at++] = (byte)(rest > 0x7F ? rest | 0x80 : rest);
            if (rest <= 0x7F)
                return at;
        }
    }

    [SuppressMessage("Roslynator", "RCS1242", Justification = "The span is moved on.")]
    private static bool TryReadLength(ref ReadOnlySpan<byte> source, out int length)
    {
        length = 0;
        for (var i = 0; i < MaxVarintBytes && i < source.Length; i++)
        {
            length |= (source[i] & 0x7F) << (7 * i);
            if (source[i] > 0x7F)
                continue;
            // A member's name is encoded again from its parts, so each must have one encoding.
            var isShortest = i == 0 || (source[i] != 0 && length >> (7 * i) == source[i]);
            source = source[(i + 1)..];
            return isShortest && length >= 0 && length <= source.Length;
        }
        return false;
    }
}

/// <summary>
/// The type of a key. Every type after <see cref="String"/> is a collection: each of its members is an entry of its
/// own. The numbers are stored as part of each member's <see cref="StorageKey"/>, so they never change, and a new type
/// takes the next one, up to 13. If a key gets members of two types concurrently, the higher number wins.
/// </summary>
public enum KeyType : byte
{
    /// <summary>The key does not exist.</summary>
    None = 0,

    /// <summary>A byte string, which is the value of the key's own entry.</summary>
    String = 1,

    /// <summary>A hash: a member's name is the field.</summary>
    Hash = 2,

    /// <summary>A set: a member has a name and an empty value.</summary>
    Set = 3,

    /// <summary>
    /// A sorted set, ordered by the first 8 bytes of each value, which encode the score, then by name.
    /// </summary>
    SortedSet = 4,

    /// <summary>A list, ordered by name: a member's name is its position, and its value the element.</summary>
    List = 5,

    /// <summary>A stream, ordered by name: entries, groups, consumers and pending entries are all members.</summary>
    Stream = 6,

    /// <summary>A large string in <see cref="Storage.Chunks"/>, ordered by name. Clients see a string.</summary>
    Chunks = 7,

    /// <summary>A JSON document: its only member has the text.</summary>
    Json = 8,

    /// <summary>
    /// The value of a module, ordered by name. The first byte of each name is the module's kind, so that all modules
    /// share this number.
    /// </summary>
    Module = 9,
}

/// <summary>Questions about a <see cref="KeyType"/>.</summary>
public static class KeyTypes
{
    /// <summary>Takes the place of the type in the name of a key's expiry entry. No key has this type.</summary>
    public const KeyType Expiry = (KeyType)16;

    /// <summary>
    /// The type of the hidden members that give fields of a hash their deadlines. Each has its field's name, no value,
    /// and the deadline as its own. No key has this type.
    /// </summary>
    public const KeyType FieldDeadline = (KeyType)15;

    private static readonly KeyType Last = Enum.GetValues<KeyType>()[^1];

    /// <summary>Whether this is a known type whose keys have members.</summary>
    public static bool IsCollection(this KeyType type) => type > KeyType.String && type <= Last;

    /// <summary>The type that clients see for a stored one.</summary>
    public static KeyType ForClients(this KeyType type) => type == KeyType.Chunks ? KeyType.String : type;
}
