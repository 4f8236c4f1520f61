using KvStore.Commands.Views;

namespace KvStore.Bloom;

// The members of a filter are a header and the blocks that have a bit set (BloomMembers). All bits of an item lie in
// one block of a layer, so an addition writes only that block and the header, in one log item. Blocks fill unevenly,
// which raises the error rate, and BloomSizing computes the true one. The header stores the resulting sizes, so no
// position depends on floating-point arithmetic. The tests' fixture format8.kvb pins the hash function.
//
// A filter from Redis is a second kind (RedisBloomModule). Its header is Redis's first chunk, and its blocks are pieces
// of Redis's bit arrays. The commands serve whichever kind the key has.

/// <summary>
/// A scalable Bloom filter (Almeida and others, 2007) in our own layout. Items go into the last layer, and are looked
/// up in all.
/// </summary>
internal ref struct BloomFilter(MemberWriter members, int keyBytes, Span<byte> scratch = default) : IFilter
{
    /// <summary>Blocks that a command reads. Other clients wait for it, and this many take up to a second.</summary>
    public const int MaxLookups = 4_000_000;

    private FilterMembers _members = new(members, BloomMembers.Kind, keyBytes, scratch);
    private int _lookups;

    public readonly BloomHeader Header => new(_members.Header);

    public readonly bool Exists => !_members.Header.IsEmpty;

    public void Create(BloomOptions options) => _members.SetHeader(BloomHeader.Create(options));

    public bool Contains(ReadOnlySpan<byte> item) => Contains(ItemHash.Of(item), out _);

    public Addition Add(ReadOnlySpan<byte> item)
    {
        var hash = ItemHash.Of(item);
        if (Contains(hash, out var block))
            return Addition.Present;
        if (Header.Count >= Header.Capacity)
        {
            if (Header.Grow() is not { } grown)
                return Header.Expansion > 0 ? Addition.CannotGrow : Addition.Full;
            _members.SetHeader(grown);
            // The other side of a partition may have left blocks in the new layer.
            block = BlockOf(hash, Header.Layers - 1);
        }
        var last = Header.Layers - 1;
        var (layer, inLayer) = (Header[last], hash.InLayer(last));
        layer.SetBits(_members.Edit(BloomMembers.IdOf(last, layer.BlockOf(inLayer)), block, layer.BlockBytes), inLayer);
        BloomHeader.CountOne(_members.EditHeader());
        return Addition.Added;
    }

    public void Save() => _members.Save();

    public readonly FilterFigures Describe() => new(
        Header.Capacity, Header.FullBytes(), Header.Layers, Header.Count,
        Header.Expansion > 0 ? Header.Expansion : null);

    private bool Contains(ItemHash hash, out ReadOnlySpan<byte> lastBlock)
    {
        var layers = Header.Layers;
        if ((_lookups += layers) > MaxLookups)
        {
            throw new WriteTooLongException(
                $"the items times the filter's {layers} layers exceed {MaxLookups}; send fewer in one command");
        }
        lastBlock = default;
        for (var layer = 0; layer < layers; layer++)
        {
            lastBlock = BlockOf(hash, layer);
            if (!lastBlock.IsEmpty && Header[layer].HasBits(lastBlock, hash.InLayer(layer)))
                return true;
        }
        return false;
    }

    private ReadOnlySpan<byte> BlockOf(ItemHash hash, int index)
    {
        var layer = Header[index];
        return _members.Block(BloomMembers.IdOf(index, layer.BlockOf(hash.InLayer(index))), layer.BlockBytes);
    }
}
