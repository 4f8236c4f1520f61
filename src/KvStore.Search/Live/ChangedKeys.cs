using System.Runtime.InteropServices;
using System.Text;
using KvStore.Commands.Views;
using KvStore.Core.Storage;

namespace KvStore.Search.Live;

/// <summary>The keys that an index has yet to read, each once, oldest first.</summary>
internal sealed class ChangedKeys
{
    /// <summary>A key's entries in the set and the queue.</summary>
    private const int BytesPerKey = 40;

    /// <summary>Larger tables are given back once they are empty.</summary>
    private const int RetainedKeys = 16 * 1024;

    // The value is true if only fields outside the schema have changed.
    private readonly Dictionary<PackedKey, bool> _keys;
    private readonly Dictionary<PackedKey, bool>.AlternateLookup<ReadOnlySpan<byte>> _byBytes;
    private readonly Queue<PackedKey> _order = new();
    private readonly KeyBlocks _blocks = new();
    private bool _isLastUnindexed;

    public ChangedKeys()
    {
        _keys = new(_blocks);
        _byBytes = _keys.GetAlternateLookup<ReadOnlySpan<byte>>();
    }

    public int Count => _order.Count;

    /// <summary>How many keys were ever added. It is the position of the last one.</summary>
    public long Added { get; private set; }

    public long Bytes { get; private set; }

    public IEnumerable<string> All => _order.Select(key => Encoding.Latin1.GetString(_blocks.BytesOf(key)));

    /// <summary>Their storage keys as of each enumeration, with null where no indexed field has changed.</summary>
    public IEnumerable<byte[]?> Names =>
        _order.Select(key => _keys[key] ? null : new StorageKey(0, _blocks.BytesOf(key)).ToArray());

    public bool Contains(string key) => Count > 0 && Contains(Encoding.Latin1.GetBytes(key));

    public bool Contains(ReadOnlySpan<byte> key) => Count > 0 && _byBytes.ContainsKey(key);

    /// <summary>False if the key was waiting already.</summary>
    /// <param name="key">The key.</param>
    /// <param name="isUnindexed">True if the change is to a field outside the schema.</param>
    public bool Add(ReadOnlySpan<byte> key, bool isUnindexed = false)
    {
        // A command reports each of its fields.
        if (Count > 0 && (isUnindexed || !_isLastUnindexed) && key.SequenceEqual(_blocks.BytesOf(_blocks.Last)))
            return false;
        ref var isOnlyUnindexed = ref CollectionsMarshal.GetValueRefOrAddDefault(_byBytes, key, out var exists);
        isOnlyUnindexed = isUnindexed && (isOnlyUnindexed || !exists);
        if (exists)
            return false;
        _order.Enqueue(_blocks.Last);
        _isLastUnindexed = isUnindexed;
        Added++;
        Bytes += BytesPerKey + key.Length;
        return true;
    }

    public void Add(string key) => Add(Encoding.Latin1.GetBytes(key));

    /// <summary>Starts to load the first keys' entries into the processor's cache.</summary>
    public void FetchAhead(IKeyspace keyspace)
    {
        var left = Keyspace.MaxAhead;
        for (var keys = _order.GetEnumerator(); left-- > 0 && keys.MoveNext();)
            keyspace.FetchAhead(_blocks.BytesOf(keys.Current));
        keyspace.FetchRecordsAhead();
    }

    public string Take() => Take(out _);

    public string Take(out bool isUnindexed)
    {
        var key = _order.Dequeue();
        var text = Encoding.Latin1.GetString(_blocks.BytesOf(key));
        _keys.Remove(key, out isUnindexed);
        _blocks.ReleaseBefore(key);
        Bytes -= BytesPerKey + key.Length;
        if (Count == 0 && _order.Capacity > RetainedKeys)
        {
            _order.TrimExcess();
            _keys.TrimExcess();
        }

        return text;
    }
}
