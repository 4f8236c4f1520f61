using KvStore.Core.Storage;

namespace KvStore.Bloom;

/// <summary>Enumerates the stored blocks of a layer in order, except those of a concurrently created filter.</summary>
internal ref struct LayerBlocks
{
    private readonly RedisLayer _layer;
    private MemberList.Enumerator _members;

    /// <summary>Takes the blocks that have a byte from <paramref name="from"/> on, and before an end.</summary>
    public LayerBlocks(MemberList members, RedisHeader header, int index, long from = 0, long end = long.MaxValue)
    {
        _layer = header[index];
        var (zero, last) = (RedisBloomModule.IdOf(index, 0), Math.Min(end, _layer.Bytes) - 1);
        var first = BloomMembers.RankOf(members, zero + (from / RedisLayer.BlockBytes));
        _members = members.Forward(
            first, BloomMembers.RankOf(members, zero + (last / RedisLayer.BlockBytes) + 1) - first);
    }

    /// <summary>Where the block begins in its layer.</summary>
    public long Offset { get; private set; }

    public ReadOnlySpan<byte> Bytes { get; private set; }

    public bool MoveNext()
    {
        while (_members.MoveNext())
        {
            if (_members.Name is not { Length: BloomMembers.BlockNameBytes } name)
                continue;
            var block = BloomMembers.Parse(name).Block;
            Offset = (long)block * RedisLayer.BlockBytes;
            Bytes = _members.Value;
            if (Bytes.Length == _layer.BytesOf(block))
                return true;
        }
        return false;
    }
}
