using KvStore.Commands.Views;

namespace KvStore.Bloom;

/// <summary>
/// A filter with RedisBloom's layout, hashes and growth. The same additions give the same bytes as there. The bits of
/// an item are spread over its layer, so each may be in a block of its own.
/// </summary>
internal ref struct RedisFilter(MemberWriter members, int keyBytes, Span<byte> scratch = default) : IFilter
{
    // RedisBloom's SIZE includes its own structures.
    private const int ChainBytes = 32;
    private const int LinkBytes = 64;

    private FilterMembers _members = new(members, RedisBloomModule.MemberKind, keyBytes, scratch);
    private int _lookups;

    public readonly RedisHeader Header => new(_members.Header);

    public readonly bool Exists => !_members.Header.IsEmpty;

    public void Create(BloomOptions options) => _members.SetHeader(RedisHeader.Create(options));

    public bool Contains(ReadOnlySpan<byte> item) => Exists && Contains(RedisHash.Of(item, Header.HasWideHashes));

    public Addition Add(ReadOnlySpan<byte> item)
    {
        var hash = RedisHash.Of(item, Header.HasWideHashes);
        if (Contains(hash))
            return Addition.Present;
        if (Header[Header.Layers - 1] is var last && last.Count >= last.Capacity)
        {
            if (!Header.Scales)
                return Addition.Full;
            if (Header.Grow() is not { } grown)
                return Addition.CannotGrow;
            _members.SetHeader(grown);
        }
        Probe(hash, Header.Layers - 1, sets: true);
        RedisHeader.CountOne(_members.EditHeader());
        return Addition.Added;
    }

    public void Save() => _members.Save();

    public readonly FilterFigures Describe()
    {
        var (capacity, bytes) = (0L, (long)ChainBytes);
        for (var i = 0; i < Header.Layers; i++)
            (capacity, bytes) = (capacity + Header[i].Capacity, bytes + LinkBytes + Header[i].Bytes);
        return new(capacity, bytes, Header.Layers, Header.Count, Header.Scales ? Header.Expansion : null);
    }

    private bool Contains(RedisHash hash)
    {
        // The last layers have most of the items.
        for (var layer = Header.Layers - 1; layer >= 0; layer--)
        {
            if (Probe(hash, layer, sets: false))
                return true;
        }
        return false;
    }

    // Returns whether the layer has all bits of the item afterwards.
    private bool Probe(RedisHash hash, int index, bool sets)
    {
        var layer = Header[index];
        for (var i = 0; i < layer.Hashes; i++)
        {
            if (++_lookups > BloomFilter.MaxLookups)
            {
                throw new WriteTooLongException(
                    $"the items need more than {BloomFilter.MaxLookups} bits of the filter; send fewer in one command");
            }
            var bit = layer.BitOf(hash, i);
            var (number, at) = Math.DivRem(bit >> 3, RedisLayer.BlockBytes);
            var (id, bytes) = (RedisBloomModule.IdOf(index, (uint)number), layer.BytesOf((uint)number));
            var block = _members.Block(id, bytes);
            var mask = (byte)(1 << (int)(bit & 7));
            if (!block.IsEmpty && (block[(int)at] & mask) != 0)
                continue;
            if (!sets)
                return false;
            _members.Edit(id, block, bytes)[(int)at] |= mask;
        }
        return true;
    }
}
