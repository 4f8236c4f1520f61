namespace KvStore.Client;

/// <content>
/// The sender and the receiver. The sender runs while something is queued, the receiver until the connection ends. The
/// last of them to stop tells those who wait what became of their requests.
/// </content>
public sealed partial class KvConnection
{
    /// <summary>How often a connection is looked at while a reply may be due: it is noticed an eighth late.</summary>
    private const int TicksPerTimeout = 8;

    private ITimer? _watch;
    private int _ticks;
    private int _quietTicks;
    private int _moves;
    private Request? _overdue;

    // The request whose replies are coming: the receiver's own.
    private Request? _answered;
    private bool _isPartlyAnswered;

    // The node has said that it stops, and runs no request that it has not answered.
    private bool _isDismissed;

    private async Task SendAsync()
    {
        try
        {
            while (TakeQueued())
            {
                while (_written < _leaving.Count)
                {
                    var request = _leaving[_written++];
                    if (request.IsCompleted)
                        continue;
                    request.SentAt = _ticks;
                    _sent.Enqueue(request);
                    request.Write(_output);
                    if (_output.UnflushedBytes >= BytesAtOnce)
                        await _output.FlushAsync().ConfigureAwait(false);
                }
                await _output.FlushAsync().ConfigureAwait(false);
            }
        }
        catch (Exception error)
        {
            Close(new KvConnectionException($"lost the connection to {Endpoint}: {Dialer.Reason(error)}", error));
            Stop(ref _isSending);
        }
    }

    // False when there is nothing to send. Then the sender has stopped, and the next request starts another.
    private bool TakeQueued()
    {
        lock (_gate)
        {
            if (_end is null)
            {
                _isSending = _queued.Count > 0;
                _leaving.Clear();
                _written = 0;
                (_queued, _leaving) = (_leaving, _queued);
                return _isSending;
            }
        }
        Stop(ref _isSending);
        return false;
    }

    private async Task ReceiveAsync()
    {
        try
        {
            while (true)
            {
                var count = await _stream.ReadAsync(_replies.GetMemory(LeastRoom)).ConfigureAwait(false);
                if (count == 0)
                    throw new IOException("the server closed it");
                _replies.Advance(count);
                _quietTicks = 0;
                while (_replies.TryRead(out var reply))
                {
                    if (IsFarewell(reply))
                        Dismiss();
                    else if (!TryAnswer(reply) && _onPush is not null)
                        await _onPush(reply).ConfigureAwait(false);
                }
            }
        }
        catch (ReplyFormatException error)
        {
            Close(new KvConnectionException($"{Endpoint} sent an invalid reply: {error.Message}", error));
        }
        catch (Exception error)
        {
            // Whatever it was, a broken stream or a handler of messages that throws: those who wait must hear of it.
            Close(new KvConnectionException($"lost the connection to {Endpoint}: {Dialer.Reason(error)}", error));
        }
        Stop(ref _isReceiving);
    }

    // False for a message, which answers nothing. In RESP2 that is a reply that no caller waits for.
    private bool TryAnswer(Reply reply)
    {
        if (_answered is null && !_sent.TryPeek(out _answered))
            return false;
        if (reply.Kind == ReplyKind.Push && !(_answered.IsAnsweredByPush && IsConfirmation(reply)))
            return false;
        _isPartlyAnswered = !_answered.Take(reply);
        if (_isPartlyAnswered)
            return true;
        _sent.TryDequeue(out _);
        _answered.GoOn(this);
        if (_answered == _last)
            Dispose();
        _answered = null;
        return true;
    }

    private static bool IsFarewell(Reply reply) =>
        reply is { Kind: ReplyKind.Push, Items: [var text] } && text.Bytes.Span.SequenceEqual("stopping"u8);

    private void Dismiss()
    {
        _isDismissed = !_isPartlyAnswered;
        Close(new KvConnectionException($"lost the connection to {Endpoint}: the server closed it, because it stops"));
    }

    private static bool IsConfirmation(Reply push) =>
        push.Items.Count > 0 && push.Items[0].Bytes.Span.EndsWith("subscribe"u8);

    private void StartWatching()
    {
        if (_options.ReplyTimeout == Timeout.InfiniteTimeSpan)
            return;
        var period = _options.ReplyTimeout / TicksPerTimeout;
        _watch = _options.TimeoutClock.CreateTimer(
            static state => ((KvConnection)state!).Watch(), this, period, period);
    }

    // A connection that is broken without a sign shows it by a reply that does not come. Where none is due, one is
    // asked for.
    private void Watch()
    {
        _ticks++;
        // The stream has a limit of its own, and a blocking command's time begins again at the next node.
        if (_resuming is not null && (_resuming.IsRecovering || _resuming.Moves != _moves))
            (_quietTicks, _moves) = (0, _resuming.Moves);
        if (++_quietTicks < TicksPerTimeout)
            return;
        if (!_sent.TryPeek(out var oldest))
            TrySend(new Errand(["PING"]));
        else if (IsOverdue(oldest))
            OnOverdue(oldest);
    }

    // A command that takes too long at two nodes would at all.
    private void OnOverdue(Request request)
    {
        var problem = $"no reply from {Endpoint} within {_options.ReplyTimeout.TotalSeconds} s";
        if (_resuming is { HasSession: true } && request != _overdue)
            _resuming.Interrupt(problem);
        else
            Close(new KvConnectionException(problem));
        _overdue = request;
    }

    // A blocking command's own timeout starts when the node has answered the requests before it.
    private bool IsOverdue(Request request)
    {
        var blocksFor = request.BlocksFor;
        var waitedTicks = Math.Min(_ticks - request.SentAt, _quietTicks);
        return blocksFor != Timeout.InfiniteTimeSpan
            && waitedTicks >= TicksPerTimeout * (1 + (blocksFor / _options.ReplyTimeout));
    }

    private void Close(KvConnectionException reason)
    {
        lock (_gate)
            _end ??= reason;
        _retired.TrySetResult();
        _watch?.Dispose();
        _stream.Dispose();
    }

    private void Stop(ref bool isRunning)
    {
        lock (_gate)
        {
            isRunning = false;
            if (_isSending || _isReceiving)
                return;
        }
        // No thread adds to the queues any more, or takes out of them.
        _output.Complete(_end);
        var hasRunNothing = _isDismissed || (_resuming is { HasRunNothing: true } && !_isPartlyAnswered);
        foreach (var request in _sent)
            request.Lose(_end!, wasSent: !hasRunNothing);
        foreach (var request in _leaving.Skip(_written).Concat(_queued))
            request.Lose(_end!, wasSent: false);
        _ended.TrySetResult(_end!);
    }
}
