namespace KvStore.Search.Live;

/// <summary>Keys that are indexed together. A query follows the chain to learn which hits have changed.</summary>
/// <param name="keys">The keys.</param>
/// <param name="position">The position of the last one in <see cref="ChangedKeys"/>.</param>
internal sealed class Batch(List<string> keys, long position)
{
    public List<string> Keys => keys;

    public long Position => position;

    public Batch? Next { get; set; }
}
