using System.Text;

namespace KvStore.Search.Live;

/// <summary>The keys that an index has yet to read, each once, oldest first.</summary>
internal sealed class ChangedKeys
{
    /// <summary>A string's header and its two entries.</summary>
    private const int BytesPerKey = 56;

    /// <summary>Larger tables are given back once they are empty.</summary>
    private const int RetainedKeys = 16 * 1024;

    private readonly HashSet<string> _keys = new(StringComparer.Ordinal);
    private readonly Queue<string> _order = new();
    private char[] _text = [];

    // Of the key in _text, while it is known to be in the set: a command reports each of its fields.
    private int _lastLength = -1;

    public int Count => _order.Count;

    /// <summary>How many keys were ever added. It is the position of the last one.</summary>
    public long Added { get; private set; }

    public long Bytes { get; private set; }

    public IEnumerable<string> All => _order;

    public bool Contains(string key) => _keys.Contains(key);

    public void Add(ReadOnlySpan<byte> key)
    {
        if (key.Length == _lastLength && Ascii.Equals(key, _text.AsSpan(0, key.Length)))
            return;
        _lastLength = key.Length;
        if (_text.Length < key.Length)
            _text = new char[key.Length];
        var text = _text.AsSpan(0, Encoding.Latin1.GetChars(key, _text));
        if (!_keys.GetAlternateLookup<ReadOnlySpan<char>>().Contains(text))
            Add(new string(text));
    }

    public void Add(string key)
    {
        if (!_keys.Add(key))
            return;
        _order.Enqueue(key);
        Added++;
        Bytes += SizeOf(key);
    }

    public string Take()
    {
        var key = _order.Dequeue();
        _keys.Remove(key);
        _lastLength = -1;
        Bytes -= SizeOf(key);
        if (Count == 0 && _order.Capacity > RetainedKeys)
        {
            _order.TrimExcess();
            _keys.TrimExcess();
        }

        return key;
    }

    private static int SizeOf(string key) => BytesPerKey + (key.Length * sizeof(char));
}
