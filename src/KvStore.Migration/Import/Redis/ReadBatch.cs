using System.Buffers;
using KvStore.Client;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Migration.Import.Redis;

/// <summary>Commands that are sent as one request, which saves a task and a timer for each.</summary>
internal sealed class ReadBatch(IReadOnlyList<KvValue[]> commands) : Request(failOver: null, isRead: true)
{
    private readonly Reply[] _replies = new Reply[commands.Count];
    private readonly TaskCompletionSource<Exception?> _done = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // The connection's receiver writes it, and the caller reads it to see progress.
    private volatile int _received;

    /// <summary>The server's role, for errors.</summary>
    public string Server { get; init; } = "the source";

    public override bool IsCompleted => _done.Task.IsCompleted;

    /// <summary>Returns the replies, errors included. The timeout applies to each of them, not to all.</summary>
    /// <exception cref="NoConnectionException">The connection broke, or the server fell silent.</exception>
    public async Task<Reply[]> SendAsync(NodeConnection connection, TimeSpan timeout)
    {
        if (commands.Count == 0)
            return [];
        connection.Send(this);
        for (var seen = 0; ; seen = _received)
        {
            try
            {
                return await _done.Task.WaitAsync(timeout) is { } error
                    ? throw new NoConnectionException(error.Message)
                    : _replies;
            }
            catch (TimeoutException)
            {
                if (_received == seen)
                {
                    throw new NoConnectionException(
                        $"no reply from {Server} {connection.Address} within {timeout.TotalSeconds:0.###} s");
                }
            }
        }
    }

    public override void Write(IBufferWriter<byte> output)
    {
        foreach (var command in commands)
            RequestWriter.Write(output, command);
    }

    public override bool Take(Reply reply)
    {
        _replies[_received] = reply;
        if (++_received < _replies.Length)
            return false;
        _done.TrySetResult(null);
        return true;
    }

    public override void Fail(Exception error) => _done.TrySetResult(error);
}
