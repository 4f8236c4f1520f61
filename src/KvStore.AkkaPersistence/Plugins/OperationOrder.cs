namespace KvStore.AkkaPersistence;

/// <summary>
/// Runs the operations of each persistence id in the order of their calls, even if some are repeated. So a restarted
/// actor recovers after its last write has ended. The plugin's timeout bounds how long an operation stays here.
/// </summary>
internal sealed class OperationOrder
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Task> _last = new(StringComparer.Ordinal);

    public async Task<T> RunAsync<T>(string id, Func<Task<T>> operation)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            await EnterAsync(id, ended.Task).ConfigureAwait(false);
            return await operation().ConfigureAwait(false);
        }
        finally
        {
            lock (_gate)
            {
                if (_last[id] == ended.Task)
                    _last.Remove(id);
            }
            ended.SetResult();
        }
    }

    public Task RunAsync(string id, Func<Task> operation) => RunAsync(id, async () =>
    {
        await operation().ConfigureAwait(false);
        return true;
    });

    private Task EnterAsync(string id, Task ended)
    {
        lock (_gate)
        {
            var previous = _last.GetValueOrDefault(id, Task.CompletedTask);
            _last[id] = ended;
            return previous;
        }
    }
}
