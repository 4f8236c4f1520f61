using KvStore.Commands.Views;
using KvStore.Commands.Views.Modules;
using KvStore.Core.Storage;

namespace KvStore.Sketches.Cuckoo;

/// <summary>
/// The header and the buckets of a filter, for the time of one command. Nothing is written before <see cref="Save"/>,
/// and then each changed block once.
/// </summary>
internal ref struct CuckooBlocks
{
    /// <summary>Each short item may change a block of its own, and a command is one log item.</summary>
    private const int MaxEditedBytes = 32 * 1024 * 1024;

    /// <summary>Other clients wait for a command, and this many take about a second.</summary>
    private const int MaxReads = 8_000_000;

    private static readonly byte[] Zeros = new byte[CuckooMembers.MaxBlockBytes];

    private readonly IKeyspace _keyspace;
    private readonly ICollections _collections;
    private readonly ReadOnlySpan<byte> _key;
    private readonly CuckooHeader _storedHeader;
    private MemberWriter _members;
    private Dictionary<(int Layer, int Block), byte[]>? _edited;
    private long _editedBytes;
    private long _reads;

    /// <summary>Opens a filter, which may not exist.</summary>
    /// <exception cref="WrongTypeException">The key has another type.</exception>
    public CuckooBlocks(IKeyspace keyspace, ReadOnlySpan<byte> key)
    {
        _keyspace = keyspace;
        _collections = keyspace.Collections(KeyType.Module);
        _key = key;
        _members = ModuleMembers.Open(keyspace, key, CuckooMembers.Kind);
        if (_members.TryGet(CuckooMembers.Header, out var entry))
            Header = _storedHeader = CuckooHeader.Read(entry.Value);
    }

    public CuckooHeader Header { get; set; }

    public readonly bool HasBlocks => _collections.Count(_key) > 1;

    /// <summary>Whether optional work should stop. The rest of the limits is enough to move a fingerprint.</summary>
    public readonly bool IsNearLimits =>
        _reads + (2 * Header.Layers) + 2 > MaxReads
        || _editedBytes + (2L * (_key.Length + CuckooMembers.MaxBlockBytes)) > MaxEditedBytes;

    /// <summary>The bucket that a hash selects in a layer.</summary>
    /// <exception cref="WriteTooLongException">The command reads too many buckets.</exception>
    public ReadOnlySpan<byte> Bucket(int layer, ulong hash)
    {
        if (++_reads > MaxReads)
            throw new WriteTooLongException($"the items read more than {MaxReads} buckets; send fewer in one command");
        var (block, at) = Locate(layer, hash);
        return Block(layer, block).Slice(at, Header.BucketSize);
    }

    /// <summary>As <see cref="Bucket"/>, to change it.</summary>
    public Span<byte> EditBucket(int layer, ulong hash)
    {
        var (block, at) = Locate(layer, hash);
        return Edit(layer, block).AsSpan(at, Header.BucketSize);
    }

    public ReadOnlySpan<byte> Block(int layer, int block) =>
        _edited?.GetValueOrDefault((layer, block)) is { } edited ? edited : Stored(layer, block);

    /// <summary>The numbers of the blocks of a layer that may have fingerprints, in order.</summary>
    public SortedSet<int> UsedBlocks(int layer)
    {
        SortedSet<int> used = [.. from pair in _edited ?? [] where pair.Key.Layer == layer select pair.Key.Block];
        foreach (var member in CuckooMembers.InLayer(_members.Members(), layer))
        {
            if (CuckooMembers.BlockOf(member, Header, layer) is { } block)
                used.Add(block);
        }
        _reads += used.Count + (_edited?.Count ?? 0);
        return used;
    }

    /// <summary>Copies a part of a layer.</summary>
    public void Read(int layer, int offset, scoped Span<byte> output)
    {
        for (var (block, at) = Math.DivRem(offset, Header.BlockBytes); !output.IsEmpty; block++, at = 0)
        {
            var rest = Block(layer, block)[at..];
            var length = Math.Min(rest.Length, output.Length);
            rest[..length].CopyTo(output);
            output = output[length..];
        }
    }

    /// <summary>Overwrites a part of a layer.</summary>
    public void Write(int layer, int offset, scoped ReadOnlySpan<byte> input)
    {
        for (var (block, at) = Math.DivRem(offset, Header.BlockBytes); !input.IsEmpty; block++, at = 0)
        {
            var part = input[..Math.Min(Header.BytesOf(layer, block) - at, input.Length)];
            if (!Block(layer, block)[at..].StartsWith(part))
                part.CopyTo(Edit(layer, block).AsSpan(at));
            input = input[part.Length..];
        }
    }

    /// <summary>Writes the changes. The header is last, so a deletion that spares a block spares it too.</summary>
    public void Save()
    {
        // A new filter does not inherit the blocks that a partition has left without a header.
        if (!_storedHeader.Exists && _collections.Count(_key) > 0)
            _keyspace.Delete(_key);
        Span<byte> name = stackalloc byte[CuckooMembers.BlockNameBytes];
        var hasChanged = Header != _storedHeader;
        foreach (var ((layer, block), bytes) in _edited ?? [])
        {
            if (Stored(layer, block).SequenceEqual(bytes))
                continue;
            hasChanged = true;
            if (bytes.AsSpan().ContainsAnyExcept((byte)0))
                _collections.Set(_key, CuckooMembers.NameOf(layer, block, name), bytes);
            else
                _collections.Delete(_key, CuckooMembers.NameOf(layer, block, name));
        }
        if (hasChanged)
            _collections.Set(_key, CuckooMembers.Header, Header.ToBytes());
    }

    private readonly (int Block, int At) Locate(int layer, ulong hash)
    {
        var (block, bucket) = Math.DivRem((int)(hash & (ulong)(Header.BucketsIn(layer) - 1)), Header.BlockBuckets);
        return (block, bucket * Header.BucketSize);
    }

    // A block of another size belongs to a filter that was created concurrently, and counts as missing.
    private ReadOnlySpan<byte> Stored(int layer, int block)
    {
        var bytes = Header.BytesOf(layer, block);
        var name = CuckooMembers.NameOf(layer, block, stackalloc byte[CuckooMembers.BlockNameBytes]);
        return _storedHeader.Exists && _members.TryGet(name, out var entry) && entry.Value.Length == bytes
            ? entry.Value
            : Zeros.AsSpan(0, bytes);
    }

    private byte[] Edit(int layer, int block)
    {
        if ((_edited ??= []).TryGetValue((layer, block), out var edited))
            return edited;
        if ((_editedBytes += _key.Length + Header.BytesOf(layer, block)) > MaxEditedBytes)
        {
            throw new WriteTooLongException(
                $"the command changes more than {MaxEditedBytes} bytes of the filter; send less in one command");
        }
        return _edited[(layer, block)] = Stored(layer, block).ToArray();
    }
}
