using KvStore.Core.Memory;

namespace KvStore.Migration.Import.Redis;

/// <summary>
/// Recognizes the keys that SCAN repeats, so that they are not counted twice or as existing already. When Redis
/// shrinks its table, it repeats keys of the bucket that the cursor is in, so remembering the latest ones is enough.
/// </summary>
internal sealed class RecentKeys
{
    /// <summary>The size of each of the two generations: tens of pages of usual keys.</summary>
    private const int GenerationBytes = 2 * 1024 * 1024;

    /// <summary>Roughly what a key takes besides its bytes.</summary>
    private const int OverheadBytes = 64;

    private HashSet<byte[]> _current = new(BytesComparer.Instance);
    private HashSet<byte[]> _previous = new(BytesComparer.Instance);
    private long _currentBytes;

    /// <summary>False if the key was added recently.</summary>
    public bool TryAdd(byte[] key)
    {
        if (_previous.Contains(key) || !_current.Add(key))
            return false;
        _currentBytes += key.Length + OverheadBytes;
        if (_currentBytes >= GenerationBytes)
        {
            (_previous, _current, _currentBytes) = (_current, _previous, 0);
            _current.Clear();
        }
        return true;
    }
}
