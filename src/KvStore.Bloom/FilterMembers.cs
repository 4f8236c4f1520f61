using KvStore.Commands.Views;

namespace KvStore.Bloom;

/// <summary>
/// The members of a filter of either kind, with the changes of one command. Nothing is written before
/// <see cref="Save"/>, and then each changed member once.
/// </summary>
internal ref struct FilterMembers
{
    /// <summary>Room for a block and a header, so that one addition to our own kind allocates nothing.</summary>
    public const int ScratchBytes = BloomLayer.MaxBlockBytes + BloomHeader.MaxBytes;

    /// <summary>Each short item may change a block of its own, and a command is one log item.</summary>
    public const int MaxChangedBytes = 32 * 1024 * 1024;

    private readonly Span<byte> _scratch;
    private readonly int _keyBytes;
    private readonly byte _kind;
    private MemberWriter _members;
    private Span<byte> _changedHeader;
    private Span<byte> _firstBlock;
    private long _firstId;
    private Dictionary<long, byte[]>? _otherBlocks;
    private long _changedBytes;

    /// <summary>Reads the header. Only additions need <paramref name="scratch"/>.</summary>
    public FilterMembers(MemberWriter members, byte kind, int keyBytes, Span<byte> scratch = default)
    {
        _members = members;
        _scratch = scratch;
        (_kind, _keyBytes) = (kind, keyBytes);
        if (_members.TryGet([kind], out var entry))
            Header = entry.Value;
    }

    /// <summary>Empty if there is none.</summary>
    public ReadOnlySpan<byte> Header { get; private set; }

    /// <summary>Empty if it is missing. One of another size belongs to a concurrently created filter.</summary>
    public ReadOnlySpan<byte> Block(long id, int bytes)
    {
        if (Changed(id) is { IsEmpty: false } changed)
            return changed;
        Span<byte> name = stackalloc byte[sizeof(long)];
        return _members.TryGet(BloomMembers.NameOf(id, name), out var entry) && entry.Value.Length == bytes
            ? entry.Value
            : default;
    }

    /// <summary>A copy to change of a block that <see cref="Block"/> has given.</summary>
    /// <exception cref="WriteTooLongException">The command changes too many blocks.</exception>
    public Span<byte> Edit(long id, scoped ReadOnlySpan<byte> stored, int bytes)
    {
        if (Changed(id) is { IsEmpty: false } changed)
            return changed;
        if ((_changedBytes += _keyBytes + bytes) > MaxChangedBytes)
        {
            throw new WriteTooLongException(
                $"the items change more than {MaxChangedBytes} bytes of the filter; add fewer in one command");
        }
        if (_firstBlock.IsEmpty)
        {
            _firstId = id;
            _firstBlock = _scratch[..bytes];
            _firstBlock.Clear();
        }
        else
        {
            (_otherBlocks ??= []).Add(id, new byte[bytes]);
        }
        var block = Changed(id);
        stored.CopyTo(block);
        return block;
    }

    public Span<byte> EditHeader()
    {
        if (_changedHeader.IsEmpty)
        {
            var room = Header.Length > BloomHeader.MaxBytes
                ? new byte[Header.Length]
                : _scratch.Slice(BloomLayer.MaxBlockBytes, Header.Length);
            Header.CopyTo(room);
            SetHeader(room);
        }
        return _changedHeader;
    }

    public void SetHeader(Span<byte> header)
    {
        _changedHeader = header;
        Header = header;
    }

    /// <summary>Writes the changes. The header is last, so a deletion that spares a block spares it too.</summary>
    public void Save()
    {
        Span<byte> name = stackalloc byte[sizeof(long)];
        if (!_firstBlock.IsEmpty)
            _members.Set(BloomMembers.NameOf(_firstId, name), _firstBlock);
        if (_otherBlocks is not null)
        {
            foreach (var (id, block) in _otherBlocks)
                _members.Set(BloomMembers.NameOf(id, name), block);
        }
        if (!_changedHeader.IsEmpty)
            _members.Set([_kind], _changedHeader);
    }

    private readonly Span<byte> Changed(long id) =>
        id == _firstId ? _firstBlock : (_otherBlocks?.GetValueOrDefault(id)).AsSpan();
}
