namespace KvStore.Client;

/// <summary>The writes of one client that have been neither answered nor given up. Thread-safe.</summary>
internal sealed class PendingWrites
{
    // Writes complete in order, so this is about as long as the client's own bounded queues.
    private readonly Queue<Task> _writes = new();

    public void Add(Task write)
    {
        lock (_writes)
        {
            while (_writes.TryPeek(out var oldest) && oldest.IsCompleted)
                _ = _writes.Dequeue();
            if (!write.IsCompleted)
                _writes.Enqueue(write);
        }
    }

    /// <summary>Waits until the writes added so far have succeeded or failed.</summary>
    public async Task WaitAsync()
    {
        Task[] writes;
        lock (_writes)
            writes = [.. _writes];
        await Task.WhenAll(writes).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
