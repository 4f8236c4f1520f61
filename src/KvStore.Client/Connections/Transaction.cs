using System.Buffers;

namespace KvStore.Client;

/// <summary>Commands between MULTI and EXEC, which leave in one piece.</summary>
internal sealed class Transaction(IReadOnlyList<Request> commands, IFailOver? failOver)
    : Request(failOver, isRead: false)
{
    private readonly TaskCompletionSource<bool> _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Reply? _error;
    private int _replies;

    /// <summary>False where a watched key was changed, and nothing was executed.</summary>
    public Task<bool> Task => _completion.Task;

    public override bool IsCompleted => _completion.Task.IsCompleted;

    public override void Write(IBufferWriter<byte> output)
    {
        RequestWriter.Write(output, "MULTI");
        foreach (var command in commands)
            command.Write(output);
        RequestWriter.Write(output, "EXEC");
    }

    // MULTI answers, then each command that it is queued, then EXEC with the results. Where a command can't be queued,
    // its error says more than EXEC's.
    public override bool Take(Reply reply)
    {
        if (_replies++ <= commands.Count)
        {
            _error ??= reply.IsError ? reply : null;
            return false;
        }
        var error = reply.IsError ? _error ?? reply : null;
        (_error, _replies) = (null, 0);
        if (error is not null)
        {
            if (!IsRefusal(error))
                Fail(ExceptionOf(error));
            return true;
        }
        var isExecuted = reply.Kind != ReplyKind.Null;
        for (var i = 0; i < commands.Count; i++)
        {
            if (isExecuted)
                commands[i].Take(reply.Items[i]);
            else
                commands[i].Fail(new OperationCanceledException());
        }
        if (Span is not null && reply.Items.FirstOrDefault(static item => item.IsError) is { } failed)
            Span.SetError(new KvErrorException(failed));
        _completion.TrySetResult(isExecuted);
        return true;
    }

    public override void Fail(Exception error)
    {
        foreach (var command in commands)
            command.Fail(new OperationCanceledException());
        _completion.TrySetException(error);
    }
}
