using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using KvStore.Core.Memory;

namespace KvStore.Core.Storage.Runs;

// A command that copies, pushes or trims more than 128 members writes them as one mutation, which is called a run. A
// run means the same as its members' entries one by one. So it merges with any other write, and a removal spares what
// its writer had not seen.
//
// RangeEraser applies a run that deletes a range of ranks, and RunMerger any other. Both write each page once. They
// fall back to single writes for a small run, a conflict, an expired member, field deadlines or another type.
//
// * A savepoint copies the set's pages before its first run, and a rollback puts the copy back. The leader keeps the
//   set that its draft has made, and attaches it at the commit if the key is unchanged (DraftedSet).
// * The change feed reports each member. A million at once can overflow the queue of an exact backup, which then fails
//   as it would under other writes.
// * A run names the newest version that it replaced, and not one for each member. So the conflict journal misses a
//   concurrent write that was older than that.
// * RENAME and LTRIM still take linear time, because each member has a digest term and leaves a tombstone.
// * A copy is one step. Building it in slices would gain nothing: its version must be stamped last, and a follower
//   could apply nothing else from the leader meanwhile, so forwarded commands and rounds would wait just as long.

/// <summary>
/// Entries for distinct members of one collection, which share a version, kind and deadline. It means the same as
/// those entries one by one. Lengths and offsets are varints.
/// <code>
/// run    = count (4, little-endian), { name, [length, value] }    deletions have no values
/// name   = length &lt;&lt; 1, bytes
///        | length &lt;&lt; 1 | 1, offset, bytes      the previous name with these bytes replaced; lists and streams
/// </code>
/// </summary>
/// <param name="prefix">The storage key of a member with an empty name.</param>
/// <param name="shared">The entry of each member, with the encoded run as its value.</param>
public readonly ref struct MemberRun(ReadOnlySpan<byte> prefix, EntryView shared)
{
    internal const int HeadBytes = sizeof(int);

    /// <summary>The start of each member's storage key.</summary>
    public ReadOnlySpan<byte> Prefix { get; } = prefix;

    /// <summary>The version, kind and deadline of the members. Its value is the encoded run.</summary>
    public EntryView Shared { get; } = shared;

    /// <summary>The number of members.</summary>
    public int Count => BinaryPrimitives.ReadInt32LittleEndian(Shared.Value);

    /// <summary>Whether collections of a type can be written in runs.</summary>
    public static bool Supports(KeyType type) => type is >= KeyType.Hash and <= KeyType.Stream;

    /// <summary>Checks bytes from a peer or a disk. All other members assume a well-formed run.</summary>
    public bool IsWellFormed()
    {
        var key = StorageKey.Parse(Prefix);
        if (!Supports(key.Collection) || !key.Member.IsEmpty || Shared.Value.Length <= HeadBytes)
            return false;
        var (count, nameLength) = (0, 0UL);
        for (var rest = Shared.Value[HeadBytes..]; !rest.IsEmpty; count++)
        {
            if (!Varint.TryRead(ref rest, out var head))
                return false;
            if ((head & 1) == 0)
                nameLength = head >> 1;
            else if (!SharesNames(key.Collection) || !Varint.TryRead(ref rest, out var at)
                || at + (head >> 1) > nameLength)
                return false;
            if (!TrySkip(ref rest, head >> 1) || (Shared.Kind == EntryKind.Value
                && !(Varint.TryRead(ref rest, out var length) && TrySkip(ref rest, length))))
                return false;
        }
        return count == Count;
    }

    /// <summary>Begins before the first member.</summary>
    public Reader Read() => new(this);

    // The other types are merged in another order than they are written in, so each name must stand alone.
    internal static bool SharesNames(KeyType type) => type > KeyType.SortedSet;

    /// <summary>The name of the member at a <see cref="Reader.Offset"/>, in a type that shares no names.</summary>
    internal static ReadOnlySpan<byte> NameAt(ReadOnlySpan<byte> run, int offset)
    {
        var length = ReadNumber(run, ref offset) >> 1;
        return run.Slice(offset, length);
    }

    /// <summary>As <see cref="NameAt"/>, and moves the offset to the next member.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal ReadOnlySpan<byte> TakeName(scoped ref int offset)
    {
        var length = ReadNumber(Shared.Value, ref offset) >> 1;
        var name = Shared.Value.Slice(offset, length);
        offset += length;
        length = Shared.Kind == EntryKind.Value ? ReadNumber(Shared.Value, ref offset) : 0;
        offset += length;
        return name;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int ReadNumber(ReadOnlySpan<byte> run, ref int at)
    {
        var number = run[at] & 0x7F;
        for (var shift = 7; run[at++] >= 0x80; shift += 7)
            number |= (run[at] & 0x7F) << shift;
        return number;
    }

    private static bool TrySkip(ref ReadOnlySpan<byte> rest, ulong length)
    {
        var fits = length <= (ulong)rest.Length;
        rest = fits ? rest[(int)length..] : rest;
        return fits;
    }

    /// <summary>Reads the members of a run. A name is valid until the next move.</summary>
    public ref struct Reader
    {
        private readonly EntryView _shared;
        private readonly int _prefixLength;
        private byte[] _key;
        private int _keyLength;
        private int _valueAt;
        private int _end;

        internal Reader(MemberRun run)
        {
            _shared = run.Shared;
            (_key, _prefixLength, _end, Index) = (run.Prefix.ToArray(), run.Prefix.Length, HeadBytes, -1);
        }

        /// <summary>The number of members before the current one.</summary>
        public int Index { get; private set; }

        /// <summary>The member's storage key.</summary>
        public readonly ReadOnlySpan<byte> Key => new(_key, 0, _keyLength);

        /// <summary>The member's name within its collection.</summary>
        public readonly ReadOnlySpan<byte> Name => Key[_prefixLength..];

        /// <summary>The member's entry.</summary>
        public readonly EntryView Entry =>
            new(_shared.Version, _shared.Kind, _shared.ExpiresAtMs, _shared.Value[_valueAt.._end]);

        /// <summary>Where the member begins in the encoded run; never 0.</summary>
        internal int Offset { get; private set; }

        /// <summary>Advances; false at the end.</summary>
        public bool MoveNext()
        {
            if (_end == _shared.Value.Length)
                return false;
            MoveTo(_end, Index + 1);
            return true;
        }

        /// <summary>Moves to any member, unless the type shares names.</summary>
        internal void MoveTo(int offset, int index)
        {
            var run = _shared.Value;
            (Offset, Index) = (offset, index);
            var head = ReadNumber(run, ref offset);
            var (length, at) = (head >> 1, _prefixLength);
            if ((head & 1) != 0)
                at += ReadNumber(run, ref offset);
            else if ((_keyLength = at + length) > _key.Length)
                Array.Resize(ref _key, _keyLength + (length / 2));
            run.Slice(offset, length).CopyTo(_key.AsSpan(at));
            offset += length;
            length = _shared.Kind == EntryKind.Value ? ReadNumber(run, ref offset) : 0;
            (_valueAt, _end) = (offset, offset + length);
        }
    }
}
