using System.Buffers;

namespace KvStore.Client;

/// <content>
/// A subscription has any number of replies, so a KVLISTEN follows it, whose reply ends them. The node then also sends
/// positions, from which the next node goes on.
/// </content>
internal sealed partial class ResumableSession
{
    // Of the current connection.
    private bool _owesListen;
    private bool _isListening;
    private bool _awaitsReplay;

    private enum Fate
    {
        Undecided,
        Passed,
        Dropped,
    }

    /// <summary>How many nodes in a row have refused to continue its subscriptions.</summary>
    public int RefusedReplays { get; private set; }

    private bool AwaitsSubscription => _answered < _sent && _log[_answered].Verb == Verb.Subscription;

    // Until a node has shown that it knows KVLISTEN, no second one may be on its way.
    private bool IsTryingListen => !_isListening && _answered < _sent && _log[_sent - 1].Verb == Verb.Subscription;

    private void WriteListenIfDue(IBufferWriter<byte> output)
    {
        if (!_owesListen || _sentOffset < _log.OffsetOf(_sent))
            return;
        _owesListen = false;
        RequestWriter.Write(output, "KVLISTEN");
    }

    private bool TryEndListening(IBufferWriter<byte> output)
    {
        if (!_isListening || !State.Subscriber.IsSubscribed)
            return false;
        (_isListening, _stateReplies) = (false, _stateReplies + 1);
        RequestWriter.Write(output, "KVLISTEN", "OFF");
        return true;
    }

    private Fate SortForSubscriber(ReadOnlySpan<byte> value)
    {
        var (subscriber, isAwaited) = (State.Subscriber, AwaitsSubscription);
        if (!isAwaited && !subscriber.IsSubscribed)
            return Fate.Undecided;
        var isPush = value[0] == '>' || (value[0] == '*' && !State.IsResp3);
        var kind = isPush ? SubscriberState.KindOf(value) : PushKind.None;
        if (kind == PushKind.None && (!isAwaited || value[0] == '>'))
            return Fate.Undecided;
        // The replay has the messages that come before it too.
        if (_awaitsReplay)
        {
            if (kind == PushKind.Answer)
                (_awaitsReplay, _isListening, RefusedReplays) = (false, true, 0);
            return Fate.Dropped;
        }
        if (kind == PushKind.None && value.StartsWith("-ERR unknown command"u8))
        {
            Answer(value);
            _mode = Mode.Opaque;
            _log.BecomeOpaque();
            return Fate.Dropped;
        }
        State.Note(kind, value);
        if (kind == PushKind.Answer && isAwaited)
        {
            Answer(value);
            _isListening = true;
        }
        return kind is PushKind.Position or PushKind.Answer ? Fate.Dropped : Fate.Passed;
    }
}
