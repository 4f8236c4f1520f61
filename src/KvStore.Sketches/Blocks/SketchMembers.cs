using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Modules;
using KvStore.Core.Storage;

namespace KvStore.Sketches.Blocks;

/// <summary>The second byte of a member's name. The numbers are stored.</summary>
internal enum Part : byte
{
    Cells = 0,
    Heap = 1,
    Items = 2,
}

/// <summary>The member that describes a sketch. Its fields are stored in order, as little-endian numbers.</summary>
internal interface ISketchHeader
{
    bool IsValid { get; }
}

/// <summary>
/// The members of one sketch, for the time of one command. Nothing is written before <see cref="Save"/>.
/// <code>
/// kind               the header
/// kind part id:8     a block without its trailing zeros, or an item; the id is big-endian
/// </code>
/// </summary>
internal sealed class SketchMembers
{
    public const int BlockBytes = 256;
    public const int NameBytes = 2 + sizeof(long);

    /// <summary>Each short item may change several blocks, and a command is one log item.</summary>
    private const int MaxChangedBytes = 32 * 1024 * 1024;

    private readonly IKeyspace _keyspace;
    private readonly ICollections _collections;
    private readonly byte[] _key;
    private readonly byte _kind;

    // Null stands for a deleted item.
    private readonly Dictionary<(Part Part, long Id), byte[]?> _changed = [];
    private long _changedBytes;
    private long _steps;

    /// <summary>Opens a sketch, which may not exist.</summary>
    /// <exception cref="WrongTypeException">The key has another type.</exception>
    public SketchMembers(IKeyspace keyspace, ReadOnlySpan<byte> key, byte kind)
    {
        ModuleMembers.Open(keyspace, key, kind);
        (_keyspace, _collections, _key, _kind) = (keyspace, keyspace.Collections(KeyType.Module), key.ToArray(), kind);
    }

    public static byte[] NameOf(byte kind, Part part, long id) => Name(kind, part, id, new byte[NameBytes]).ToArray();

    public static byte[] BytesOf<T>(T header)
        where T : unmanaged => MemoryMarshal.AsBytes(new ReadOnlySpan<T>(in header)).ToArray();

    public static T? ParseHeader<T>(ReadOnlySpan<byte> value)
        where T : unmanaged, ISketchHeader =>
        value.Length == Unsafe.SizeOf<T>() && MemoryMarshal.Read<T>(value) is { IsValid: true } header ? header : null;

    /// <summary>Whether a key of any type has no value, so that a sketch may be created.</summary>
    public static bool IsFree<T>(IKeyspace keyspace, ReadOnlySpan<byte> key, byte kind)
        where T : unmanaged, ISketchHeader => keyspace.TypeOf(key) == KeyType.None
        || (ModuleMembers.KindOf(keyspace, key) == kind && new SketchMembers(keyspace, key, kind).Header<T>() is null);

    /// <summary>Null if the key is missing, or if a partition has left only blocks.</summary>
    public T? Header<T>()
        where T : unmanaged, ISketchHeader =>
        _collections.TryGet(_key, [_kind], out var entry) ? ParseHeader<T>(entry.Value) : null;

    /// <summary>Writes a sketch that had no header. It does not inherit the blocks that a partition has left.</summary>
    public void Create<T>(T header)
        where T : unmanaged, ISketchHeader
    {
        if (_collections.Count(_key) > 0)
            _keyspace.Delete(_key);
        Save(header);
    }

    /// <summary>Charges the command for work.</summary>
    /// <exception cref="WriteTooLongException">The command would keep other clients waiting for too long.</exception>
    public void Spend(long steps) => WorkLimit.Check(_steps += steps);

    /// <summary>Charges the command for memory that it holds.</summary>
    public void Charge(long bytes) => _keyspace.Account.Charge(bytes);

    public bool TryRead(Part part, long id, out ReadOnlySpan<byte> value)
    {
        Spend(1);
        if (_changed.TryGetValue((part, id), out var changed))
        {
            value = changed;
            return changed is not null;
        }
        var exists = _collections.Open(_key).TryGet(Name(_kind, part, id, stackalloc byte[NameBytes]), out var entry);
        value = exists ? entry.Value : default;
        return exists;
    }

    /// <summary>The ids that a part had before this command.</summary>
    public List<long> StoredIds(Part part)
    {
        var members = _collections.Members(_key);
        var first = members.LowerBound([_kind, (byte)part]);
        var count = members.LowerBound([_kind, (byte)(part + 1)]) - first;
        Spend(count);
        List<long> ids = new(count);
        foreach (var member in members.Forward(first, count))
        {
            if (member.Name.Length == NameBytes)
                ids.Add(BinaryPrimitives.ReadInt64BigEndian(member.Name[2..]));
        }
        return ids;
    }

    /// <summary>A whole block, which <see cref="Save"/> will write.</summary>
    public Span<byte> Edit(Part part, long id)
    {
        if (_changed.GetValueOrDefault((part, id)) is { } block)
            return block;
        block = new byte[BlockBytes];
        TryRead(part, id, out var stored);
        stored[..Math.Min(stored.Length, BlockBytes)].CopyTo(block);
        Change(part, id, block);
        return block;
    }

    /// <summary>Sets a member, or deletes it with null.</summary>
    /// <exception cref="WriteTooLongException">The command changes too many members.</exception>
    public void Change(Part part, long id, byte[]? value)
    {
        // The size of the request already bounds the bytes of items.
        if (!_changed.ContainsKey((part, id)) && (_changedBytes += _key.Length + BlockBytes) > MaxChangedBytes)
            throw new WriteTooLongException($"the command changes more than {MaxChangedBytes} bytes of the sketch");
        _changed[(part, id)] = value;
    }

    /// <summary>Writes the changes. The header is last, so a deletion that spares a block spares it too.</summary>
    public void Save<T>(T header)
        where T : unmanaged, ISketchHeader
    {
        Span<byte> name = stackalloc byte[NameBytes];
        foreach (var ((part, id), value) in _changed)
        {
            var stored = part == Part.Items ? value : new ReadOnlySpan<byte>(value).TrimEnd((byte)0);
            if (value is null || (stored.IsEmpty && part != Part.Items))
                _collections.Delete(_key, Name(_kind, part, id, name));
            else
                _collections.Set(_key, Name(_kind, part, id, name), stored);
        }
        _collections.Set(_key, [_kind], BytesOf(header));
    }

    private static Span<byte> Name(byte kind, Part part, long id, Span<byte> name)
    {
        (name[0], name[1]) = (kind, (byte)part);
        BinaryPrimitives.WriteInt64BigEndian(name[2..], id);
        return name;
    }
}
