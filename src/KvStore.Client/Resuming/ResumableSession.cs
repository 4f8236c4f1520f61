using System.Buffers;

namespace KvStore.Client;

/// <summary>Why a <see cref="ResumableSession"/> cannot go on with its connection.</summary>
internal enum Setback
{
    None,

    /// <summary>The node cannot serve it now. Another may.</summary>
    Refused,

    /// <summary>The node has ended the connection, and the session should go on at once.</summary>
    Ended,

    /// <summary>The session itself is over.</summary>
    Final,
}

/// <summary>
/// The client's side of a resumable session, without any I/O: it turns one endless connection of its owner into a
/// series of connections to nodes. It passes bytes on, and understands only what a connection remembers.
/// docs/reference/protocol.md has the protocol.
/// <code>
/// requests   First ≤ _answered ≤ _sent ≤ End     of the log, on the current connection
///            _shown: the owner has these replies     _doubtEnd: an earlier connection may have run these
/// </code>
/// </summary>
/// <param name="newId">Makes an id that was never used.</param>
internal sealed partial class ResumableSession(Func<string> newId)
{
    /// <summary>The output leaves in pieces of this size.</summary>
    private const int PieceBytes = 64 * 1024;

    /// <summary>It keeps no more than this of a client that may not have logged in.</summary>
    private const int StrangerBytes = 1024 * 1024;

    private readonly RequestLog _log = new();
    private Mode _mode;
    private long _answered;
    private long _sent;
    private long _sentOffset;
    private long _shown;
    private long _doubtEnd;

    // The first request that the last connection has left unanswered; -1 for none.
    private long _interrupted = -1;

    // The current session, the request that it numbers 0, and what the node has been told.
    private string _id = "";
    private long _origin;
    private long _acknowledged;

    // A new connection has yet to get the state. The replies to that and to KVRESUME come before all others.
    private bool _isNew;
    private int _stateReplies;
    private bool _awaitsSession;
    private bool _retriesSession;
    private bool _hasSentArray;

    // Whether the last KVRESUME has found a login; null before the first, and after a new attempt to log in.
    private bool? _isLoggedIn;

    // A node has refused a MULTI, so the requests that the log takes for its transaction run one by one.
    private bool _isAstray;

    private enum Mode
    {
        /// <summary>A session begins before the next request that must run only once.</summary>
        Due,

        Numbered,

        /// <summary>Requests run without a session, so an unanswered one cannot be sent again.</summary>
        Plain,

        /// <summary>All bytes pass unread, and the session ends with its connection.</summary>
        Opaque,
    }

    /// <summary>True to leave a node that answers even a harmless request with LOADING.</summary>
    public bool AvoidsLoading { get; init; }

    /// <summary>For how long the first unanswered request has waited. A blocking one keeps its deadline.</summary>
    public long WaitedMs { get; set; }

    public ConnectionState State { get; } = new();

    /// <summary>The node's last word, if it has caused the <see cref="Setback"/>.</summary>
    public string? Problem { get; private set; }

    public Setback Setback { get; private set; }

    /// <summary>How many requests have been answered.</summary>
    public long Answers => _shown;

    /// <summary>How many bytes of whole requests have yet to be sent.</summary>
    public long UnsentBytes =>
        (_mode == Mode.Opaque || HasOpaque ? _log.EndOffset : _log.OffsetOf(_log.End)) - _sentOffset;

    /// <summary>How many bytes have been sent, and may not have been read.</summary>
    public long UnansweredBytes => _sentOffset - _log.OffsetOf(_answered);

    /// <summary>True if it takes no more requests until it knows that its client has logged in.</summary>
    public bool AwaitsAdmission => _isLoggedIn is null && _mode != Mode.Opaque && KeptBytes > StrangerBytes;

    /// <summary>True if it has more of a request or transaction than a node would take.</summary>
    public bool HoldsTooMuch =>
        KeptBytes > RespScanner.MaxBytes || (_isLoggedIn == false && KeptBytes > 2 * StrangerBytes);

    /// <summary>True if it has something that another node can continue.</summary>
    public bool IsWorthMoving => _mode == Mode.Numbered || (_mode != Mode.Opaque && State.Subscriber.IsSubscribed);

    /// <summary>True until a new connection has the state and the session.</summary>
    public bool IsConnecting => _isNew || _stateReplies > 0 || _awaitsReplay || _awaitsSession;

    /// <summary>True if its requests can be sent again.</summary>
    public bool HasSession => _mode == Mode.Numbered;

    /// <summary>True if its requests run without a session.</summary>
    public bool IsPlain => _mode == Mode.Plain;

    /// <summary>True if it only passes bytes on.</summary>
    public bool IsOpaque => _mode == Mode.Opaque;

    /// <summary>True if no request that is unanswered can have had an effect.</summary>
    public bool IsWithoutDoubt => _mode != Mode.Opaque && _doubtEnd <= _shown && !MayHaveRunSent();

    /// <summary>True if every request has been answered.</summary>
    public bool IsIdle => _mode != Mode.Opaque && _shown == _log.End;

    /// <summary>Set to end the session, and not send the unanswered requests again, unless they have run.</summary>
    public bool IsWithdrawn { get; set; }

    private long KeptBytes => _log.EndOffset - _log.OffsetOf(_log.First);

    private bool HasOpaque => _log.End > _log.First && _log[_log.End - 1].Verb == Verb.Opaque;

    /// <summary>Takes the owner's requests, in any pieces.</summary>
    public void Add(ReadOnlySpan<byte> requests) => _log.Add(requests);

    /// <summary>Has the next requests run without a session, if none is in doubt.</summary>
    public void GoPlain()
    {
        if (_mode == Mode.Due)
            (_mode, _isLoggedIn) = (Mode.Plain, _isLoggedIn ?? true);
    }

    /// <summary>Tries a session again before the next request.</summary>
    public void EndPlain() => _retriesSession = _mode == Mode.Plain;

    /// <summary>Writes the next bytes for the node; false if there are none now.</summary>
    public bool TryTakeOutput(IBufferWriter<byte> output)
    {
        if (Setback != Setback.None || _stateReplies > 0 || _awaitsReplay || _awaitsSession)
            return false;
        if (_isNew && TryWriteGreeting(output))
            return true;
        if (!_hasSentArray && TryWriteArray(output))
            return true;
        var mayAdmit = _mode != Mode.Opaque && _sentOffset == _log.OffsetOf(_sent) && !IsTryingListen;
        var hasWritten = mayAdmit && Admit(output);
        var end = Math.Min(_mode == Mode.Opaque ? _log.EndOffset : _log.OffsetOf(_sent), _sentOffset + PieceBytes);
        if (end == _sentOffset)
            return hasWritten;
        output.Write(_log.Between(_sentOffset, end));
        _sentOffset = end;
        if (_mode == Mode.Opaque)
            _log.DropBytesBefore(end);
        WriteListenIfDue(output);
        return true;
    }

    /// <summary>Prepares for another connection; false if none could continue this one.</summary>
    public bool TryRestart()
    {
        if (Setback == Setback.Final || _mode == Mode.Opaque || _isAstray)
            return false;
        if (State.IsTooLarge || !State.Subscriber.CanMove)
            return false;
        if (MayHaveRunSent())
        {
            if (_mode != Mode.Numbered)
                return false;
            _doubtEnd = Math.Max(_doubtEnd, _sent);
        }
        _interrupted = _shown < _log.End ? _shown : -1;
        if (_doubtEnd <= _shown)
            (_mode, _doubtEnd) = (Mode.Due, 0);
        (_answered, _sent, _sentOffset) = (_log.First, _log.First, _log.OffsetOf(_log.First));
        (_isNew, _stateReplies, _awaitsSession, Setback) = (true, 0, false, Setback.None);
        (_hasSentArray, _owesListen, _isListening, _awaitsReplay) = (false, false, false, false);
        _owesFlush |= State.IsTracking;
        DropInput();
        return !IsWithdrawn || _mode == Mode.Numbered;
    }

    // Until MULTI is answered, it is not known that the requests after it are only queued.
    private static bool MayRunAgain(LoggedRequest request) =>
        request.Verb != Verb.Multi && (request.IsContinued || request.Verb is not (Verb.Other or Verb.Exec));

    // A read counts too, because the node may have kept its reply.
    private bool MayHaveRunSent()
    {
        for (var number = _answered; number < _sent; number++)
        {
            if (!MayRunAgain(_log[number]))
                return true;
        }
        return false;
    }

    private bool TryWriteGreeting(IBufferWriter<byte> output)
    {
        _isNew = false;
        _stateReplies = State.WriteTo(output);
        _hasSentArray = _awaitsReplay = State.Subscriber.IsSubscribed;
        if (_awaitsReplay)
            State.Subscriber.WriteTo(output);
        if (_mode != Mode.Numbered)
            return IsConnecting;
        RequestWriter.Write(output, "KVRESUME", _id, _log.First - _origin, _doubtEnd - _log.First, WaitedMs);
        (_awaitsSession, _acknowledged) = (true, _log.First);
        return true;
    }

    // Until a connection has sent one, a node answers lines in text.
    private bool TryWriteArray(IBufferWriter<byte> output)
    {
        if (_sent == _log.End)
            return false;
        _hasSentArray = true;
        if (_mode == Mode.Numbered || _log.Between(_sentOffset, _log.EndOffset)[0] == '*')
            return false;
        RequestWriter.Write(output, "ECHO", "");
        _stateReplies++;
        return true;
    }

    // Moves _sent beyond the requests that may leave. Returns true if it has written a command of its own.
    private bool Admit(IBufferWriter<byte> output)
    {
        var (start, hasWritten) = (_sent, false);
        for (; _sent < _log.End && _log.OffsetOf(_sent) - _sentOffset < PieceBytes && !_owesListen; _sent++)
        {
            var verb = _log[_sent].Verb;
            if (ChangesMode(verb))
            {
                if (_answered < _sent)
                    break;
                hasWritten = ChangeMode(verb, output);
                if (IsConnecting || _mode == Mode.Opaque)
                    return hasWritten;
            }
            _owesListen = verb == Verb.Subscription;
        }
        // The rest of a long first request is taken only if the node gives a session.
        if (AwaitsAdmission && _answered == _log.End && _mode == Mode.Due)
            return ChangeMode(Verb.Other, output);
        if (_mode != Mode.Numbered || _sent == start || _acknowledged == _log.First)
            return hasWritten;
        _acknowledged = _log.First;
        RequestWriter.Write(output, "KVACK", _acknowledged - _origin);
        return true;
    }

    private bool ChangesMode(Verb verb) => (_mode, verb) switch
    {
        (_, Verb.Opaque) or (Mode.Numbered or Mode.Plain, Verb.Login or Verb.Subscription) => true,
        (Mode.Numbered, _) => false,
        (_, Verb.Harmless or Verb.Setting or Verb.Login or Verb.Subscription or Verb.Quit) => false,
        // Not within a transaction.
        _ => (_mode == Mode.Due || _retriesSession) && (_sent == _log.First || !_log[_sent - 1].IsContinued),
    };

    private bool ChangeMode(Verb verb, IBufferWriter<byte> output)
    {
        var wasNumbered = _mode == Mode.Numbered;
        (_mode, _retriesSession) = (Mode.Due, false);
        if (wasNumbered)
            RequestWriter.Write(output, "KVACK", -1);
        if (verb == Verb.Login && _isLoggedIn == false)
            _isLoggedIn = null;
        if (verb == Verb.Opaque && TryEndListening(output))
            return true;
        _mode = verb == Verb.Opaque ? Mode.Opaque : _mode;
        if (verb is Verb.Opaque or Verb.Login or Verb.Subscription)
            return wasNumbered;
        (_id, _awaitsSession) = (newId(), true);
        if (_sent == _interrupted)
            RequestWriter.Write(output, "KVRESUME", _id, 0, 0, WaitedMs);
        else
            RequestWriter.Write(output, "KVRESUME", _id);
        return true;
    }
}
