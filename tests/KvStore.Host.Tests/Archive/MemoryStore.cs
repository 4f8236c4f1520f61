using KvStore.Backup.Storage;

namespace KvStore.Host.Tests.Archive;

/// <summary>A bucket in memory. It checks that no object ever changes.</summary>
internal sealed class MemoryStore : IObjectStore
{
    public SortedDictionary<string, byte[]> Objects { get; } = new(StringComparer.Ordinal);

    /// <summary>Is asked before and after each change, so that a failed request may have had its effect.</summary>
    public Func<bool> Fails { get; set; } = static () => false;

    public string Location => "memory";

    public Task<IReadOnlyList<StoredObject>> ListAsync(string prefix, CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<StoredObject>>(
        [
            .. Objects.Where(found => found.Key.StartsWith(prefix, StringComparison.Ordinal))
                .Select(static found => new StoredObject(found.Key, found.Value.Length)),
        ]);

    public async Task PutAsync(string key, Stream content, CancellationToken cancellation)
    {
        var bytes = new byte[content.Length];
        await content.ReadExactlyAsync(bytes, cancellation);
        Objects.GetValueOrDefault(key, bytes).AsSpan().SequenceEqual(bytes).ShouldBeTrue(key);
        Change(() => Objects[key] = bytes);
    }

    public Task ReadAsync(string key, long offset, Memory<byte> buffer, CancellationToken cancellation)
    {
        var bytes = Objects.GetValueOrDefault(key) ?? throw new FileNotFoundException(key);
        bytes.AsMemory((int)offset, buffer.Length).CopyTo(buffer);
        return Task.CompletedTask;
    }

    public Task DeleteAsync(string key, CancellationToken cancellation)
    {
        Change(() => Objects.Remove(key));
        return Task.CompletedTask;
    }

    public void Dispose() => Objects.Clear();

    private void Change(Action change)
    {
        if (Fails())
            throw new IOException("the request is lost");
        change();
        if (Fails())
            throw new IOException("the reply is lost");
    }
}
