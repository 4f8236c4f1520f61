using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using KvStore.Core.Memory;

namespace KvStore.Core.Storage.Runs;

/// <summary>
/// Collects the distinct members that a command will set or delete in one collection, as encoded
/// <see cref="MemberRun"/>s. It uses native memory, so that a large batch grows in place and leaves no garbage.
/// </summary>
public sealed unsafe class MemberBatch : IDisposable
{
    private const int MaxOverheadBytes = MemberRun.HeadBytes + (3 * Varint.MaxBytes);
    private const int FirstCapacity = 1024;

    private readonly List<long> _starts = [];
    private readonly int _maxRunBytes;
    private byte* _bytes;
    private long _capacity;
    private long _length;
    private long _start;
    private int _countInRun;
    private byte[] _previous = [];

    internal MemberBatch(KeyType type, EntryKind kind, int maxRunBytes) =>
        (Type, Kind, _maxRunBytes) = (type, kind, maxRunBytes);

    /// <summary>The type of the collection.</summary>
    public KeyType Type { get; }

    /// <summary>The number of members.</summary>
    public int Count { get; private set; }

    internal EntryKind Kind { get; }

    internal int Runs => _starts.Count;

    /// <summary>The size of the members as they are logged.</summary>
    public long SizeBytes => _length;

    /// <summary>Is told the size before the memory grows, and may throw.</summary>
    public Action<long>? Growing { get; set; }

    /// <summary>Copies a member. Lists and streams are fastest in ascending order.</summary>
    /// <param name="name">It must differ from all others.</param>
    /// <param name="value">It is ignored in a batch of deletions.</param>
    public void Add(scoped ReadOnlySpan<byte> name, scoped ReadOnlySpan<byte> value = default)
    {
        var end = _length + name.Length + value.Length + MaxOverheadBytes;
        if (end > _capacity)
        {
            Growing?.Invoke(end);
            _capacity = Math.Max(2 * end, FirstCapacity);
            _bytes = (byte*)NativeMemory.Realloc(_bytes, (nuint)_capacity);
        }
        if (Count++ == 0 || end - _start > _maxRunBytes)
        {
            _starts.Add(_start = _length);
            (_length, _countInRun, _previous) = (_length + MemberRun.HeadBytes, 0, []);
        }
        BinaryPrimitives.WriteInt32LittleEndian(new(_bytes + _start, MemberRun.HeadBytes), ++_countInRun);
        var at = WriteName(_bytes + _length, name);
        if (Kind == EntryKind.Value)
            at = Write(at, value.Length, value);
        _length = at - _bytes;
    }

    /// <summary>Copies members of a collection. In a list or stream, those after a clock may be left out.</summary>
    public void AddRange(MemberList.Enumerator members, ulong? upToClock = null)
    {
        while (members.MoveNext())
        {
            if (upToClock is { } clock && members.Header.Clock > clock)
                continue;
            var mark = members.Scratch.Mark;
            if (Kind == EntryKind.Value && members.Current is var member)
                Add(member.Name, member.Value);
            else
                Add(members.Name);
            members.Scratch.Release(mark);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        NativeMemory.Free(_bytes);
        _bytes = null;
        _starts.Clear();
        (_capacity, _length, Count) = (0, 0, 0);
    }

    internal ReadOnlySpan<byte> RunAt(int index) =>
        new(_bytes + _starts[index], (int)((index + 1 < Runs ? _starts[index + 1] : _length) - _starts[index]));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static byte* Write(byte* at, int number, ReadOnlySpan<byte> bytes)
    {
        Varint.Write(ref at, (uint)number);
        return ShortCopy.Copy(bytes, at);
    }

    private byte* WriteName(byte* at, ReadOnlySpan<byte> name)
    {
        if (name.Length != _previous.Length || name.IsEmpty)
        {
            if (MemberRun.SharesNames(Type))
                _previous = name.ToArray();
            return Write(at, name.Length << 1, name);
        }
        var (first, end, previous) = (name.CommonPrefixLength(_previous), name.Length, _previous);
        // These names end with their writer's incarnation.
        if (end - first > sizeof(ulong) && name[^sizeof(ulong)..].SequenceEqual(previous.AsSpan(^sizeof(ulong))))
            end -= sizeof(ulong);
        while (end > first && name[end - 1] == previous[end - 1])
            end--;
        name.CopyTo(previous);
        Varint.Write(ref at, (uint)((end - first) << 1) | 1);
        return Write(at, first, name[first..end]);
    }
}
