namespace KvStore.Search.Jobs;

/// <summary>
/// Keeps saved vector graphs. They are only a cache, so it logs its failures and does not throw them. It may block, and
/// is called by several threads, but never by the store's.
/// </summary>
public interface IGraphStore
{
    /// <summary>Reads a file if it exists. The reader rejects it with an <see cref="InvalidDataException"/>.</summary>
    void Read(ulong id, Action<Stream> read);

    /// <summary>Replaces a file of at most about the given size, or leaves it as it was.</summary>
    void Write(ulong id, long sizeBytes, Action<Stream> write);

    /// <summary>Deletes all other files.</summary>
    void Retain(IReadOnlySet<ulong> ids);
}
