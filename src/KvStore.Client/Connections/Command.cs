using System.Buffers;

namespace KvStore.Client;

/// <summary>One command with one reply, of which a result is made.</summary>
internal sealed class Command<T> : Request
{
    private readonly KvValue[] _words;
    private readonly Func<Reply, T> _convert;
    private readonly CancellationTokenRegistration _cancellation;

    // Callers go on elsewhere: one that blocks must not hold up the replies of all others.
    private readonly TaskCompletionSource<T> _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Command(
        KvValue[] words,
        Func<Reply, T> convert,
        IFailOver? failOver = null,
        bool isRead = false,
        CancellationToken cancellation = default)
        : base(failOver, isRead)
    {
        if (Array.FindIndex(words, static word => word.IsNull) is >= 0 and var at)
            throw new ArgumentNullException(nameof(words), $"argument {at} of {words[0]} must not be null");
        _words = words;
        _convert = convert;
        if (cancellation.CanBeCanceled)
        {
            _cancellation = cancellation.UnsafeRegister(
                static (command, token) => ((Command<T>)command!)._completion.TrySetCanceled(token), this);
        }
    }

    public Task<T> Task => _completion.Task;

    public override KvValue Name => _words[0];

    public override bool IsCompleted => _completion.Task.IsCompleted;

    public override bool IsAnsweredByPush => IsOfChannels(_words[0]);

    public override TimeSpan BlocksFor => BlockingTime.Of(_words);

    public override void Write(IBufferWriter<byte> output) => RequestWriter.Write(output, _words);

    public override bool Take(Reply reply)
    {
        if (IsRefusal(reply))
            return true;
        _cancellation.Unregister();
        try
        {
            if (reply.IsError)
                _completion.TrySetException(ExceptionOf(reply));
            else
                _completion.TrySetResult(_convert(reply));
        }
        catch (Exception error) when (error is KvException or FormatException)
        {
            _completion.TrySetException(error);
        }
        return true;
    }

    public override void Fail(Exception error)
    {
        _cancellation.Unregister();
        if (error is OperationCanceledException)
            _completion.TrySetCanceled();
        else
            _completion.TrySetException(error);
    }
}
