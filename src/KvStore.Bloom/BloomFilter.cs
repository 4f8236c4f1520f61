using KvStore.Commands.Views;
using KvStore.Commands.Views.Modules;

namespace KvStore.Bloom;

/// <summary>The result of adding an item.</summary>
internal enum Addition
{
    Added,
    Present,
    Full,
}

/// <summary>
/// A scalable Bloom filter (Almeida and others, 2007), for the time of one command. Items go into the last layer, and
/// are looked up in all. Nothing is written before <see cref="Save"/>, and then each changed block once.
/// </summary>
internal ref struct BloomFilter
{
    /// <summary>Room for a block and the header, so that one addition allocates nothing.</summary>
    public const int ScratchBytes = BloomLayer.MaxBlockBytes + BloomHeader.MaxBytes;

    /// <summary>Each short item may change a block of its own, and a command is one log item.</summary>
    private const int MaxChangedBytes = 32 * 1024 * 1024;

    /// <summary>Items times layers. Other clients wait for a command, and this many take up to a second.</summary>
    private const int MaxLookups = 4_000_000;

    private readonly Span<byte> _scratch;
    private readonly int _keyBytes;
    private MemberWriter _members;
    private Span<byte> _changedHeader;
    private Span<byte> _firstBlock;
    private long _firstId;
    private Dictionary<long, byte[]>? _otherBlocks;
    private long _changedBytes;
    private int _lookups;

    /// <summary>Opens a filter, which may not exist. Only additions need <paramref name="scratch"/>.</summary>
    /// <exception cref="WrongTypeException">The key has another type.</exception>
    public BloomFilter(IKeyspace keyspace, ReadOnlySpan<byte> key, Span<byte> scratch = default)
    {
        _scratch = scratch;
        _keyBytes = key.Length;
        _members = ModuleMembers.Open(keyspace, key, BloomMembers.Kind);
        if (_members.TryGet(BloomMembers.Header, out var entry))
            Header = new(entry.Value);
    }

    public BloomHeader Header { get; private set; }

    public readonly bool Exists => !Header.Bytes.IsEmpty;

    public void Create(BloomOptions options) => SetHeader(BloomHeader.Create(options));

    public bool Contains(ReadOnlySpan<byte> item) => Contains(ItemHash.Of(item), out _);

    /// <summary>Adds an item, unless the filter seems to contain it.</summary>
    /// <exception cref="WriteTooLongException">The command reads or changes too many blocks.</exception>
    public Addition Add(ReadOnlySpan<byte> item)
    {
        var hash = ItemHash.Of(item);
        if (Contains(hash, out var block))
            return Addition.Present;
        if (Header.Count >= Header.Capacity)
        {
            if (Header.Grow() is not { } grown)
                return Addition.Full;
            SetHeader(grown);
            // The other side of a partition may have left blocks in the new layer.
            block = BlockOf(hash, Header.Layers - 1);
        }
        var last = Header.Layers - 1;
        var (layer, inLayer) = (Header[last], hash.InLayer(last));
        layer.SetBits(Edit(BloomMembers.IdOf(last, layer.BlockOf(inLayer)), block, layer.BlockBytes), inLayer);
        BloomHeader.CountOne(EditHeader());
        return Addition.Added;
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
            _members.Set(BloomMembers.Header, _changedHeader);
    }

    private bool Contains(ItemHash hash, out ReadOnlySpan<byte> lastBlock)
    {
        if ((_lookups += Header.Layers) > MaxLookups)
        {
            throw new WriteTooLongException(
                $"the items times the filter's {Header.Layers} layers exceed {MaxLookups}; send fewer in one command");
        }
        lastBlock = default;
        for (var layer = 0; layer < Header.Layers; layer++)
        {
            lastBlock = BlockOf(hash, layer);
            if (!lastBlock.IsEmpty && Header[layer].HasBits(lastBlock, hash.InLayer(layer)))
                return true;
        }
        return false;
    }

    // A block of another size belongs to a filter that was created concurrently, and counts as missing.
    private ReadOnlySpan<byte> BlockOf(ItemHash hash, int index)
    {
        var layer = Header[index];
        var id = BloomMembers.IdOf(index, layer.BlockOf(hash.InLayer(index)));
        if (Changed(id) is { IsEmpty: false } changed)
            return changed;
        Span<byte> name = stackalloc byte[sizeof(long)];
        return _members.TryGet(BloomMembers.NameOf(id, name), out var entry) && entry.Value.Length == layer.BlockBytes
            ? entry.Value
            : default;
    }

    private readonly Span<byte> Changed(long id) =>
        id == _firstId ? _firstBlock : (_otherBlocks?.GetValueOrDefault(id)).AsSpan();

    private Span<byte> Edit(long id, scoped ReadOnlySpan<byte> stored, int bytes)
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

    private Span<byte> EditHeader()
    {
        if (_changedHeader.IsEmpty)
        {
            var room = _scratch.Slice(BloomLayer.MaxBlockBytes, Header.Bytes.Length);
            Header.Bytes.CopyTo(room);
            SetHeader(room);
        }
        return _changedHeader;
    }

    private void SetHeader(Span<byte> header)
    {
        _changedHeader = header;
        Header = new(header);
    }
}
