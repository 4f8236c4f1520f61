namespace KvStore.Backup.Storage;

/// <summary>
/// A folder, or a prefix in a bucket. Keys are relative to it, and separated by slashes. A failure is an
/// <see cref="IOException"/> or an <see cref="UnauthorizedAccessException"/>.
/// </summary>
public interface IObjectStore : IDisposable
{
    /// <summary>Its path or URL.</summary>
    string Location { get; }

    /// <summary>Lists the objects whose keys begin with the prefix, at any depth and in any order.</summary>
    Task<IReadOnlyList<StoredObject>> ListAsync(string prefix, CancellationToken cancellation);

    /// <summary>Stores a seekable stream from its beginning. The object appears complete or not at all.</summary>
    Task PutAsync(string key, Stream content, CancellationToken cancellation);

    /// <summary>
    /// Like <see cref="PutAsync"/>, but returns false if the key has another object. This default looks first, so it
    /// misses an object that appears meanwhile.
    /// </summary>
    async Task<bool> TryCreateAsync(string key, Stream content, CancellationToken cancellation)
    {
        if ((await ListAsync(key, cancellation)).Any(found => found.Key == key))
            return false;
        await PutAsync(key, content, cancellation);
        return true;
    }

    /// <summary>Fills the buffer, which must not be empty.</summary>
    /// <exception cref="FileNotFoundException">The object does not exist.</exception>
    Task ReadAsync(string key, long offset, Memory<byte> buffer, CancellationToken cancellation);

    /// <summary>Deletes an object, if it exists.</summary>
    Task DeleteAsync(string key, CancellationToken cancellation);
}

/// <summary>An object's key, and its length in bytes.</summary>
public sealed record StoredObject(string Key, long Length);
