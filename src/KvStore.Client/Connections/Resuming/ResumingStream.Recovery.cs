namespace KvStore.Client;

/// <summary>Tells a <see cref="ResumingStream"/> where to go on.</summary>
internal interface INodeChoice
{
    /// <summary>How many nodes there are.</summary>
    int Count { get; }

    /// <summary>True if the owner prefers a new connection where nothing would have to be resumed.</summary>
    bool ReconnectsItself { get; }

    /// <summary>True if the owner finds out by itself that a node is loading.</summary>
    bool ChecksNodes { get; }

    /// <summary>The node to try next.</summary>
    /// <param name="last">The node that was tried last.</param>
    /// <param name="mayStay">True if that one has not failed.</param>
    KvEndpoint After(KvEndpoint last, bool mayStay);

    /// <summary>Checks a node before the session goes on there.</summary>
    /// <exception cref="KvException">It must not.</exception>
    Task CheckAsync(KvEndpoint node, CancellationToken cancellation);

    /// <summary>The session has gone on at a node, or has ended for want of one.</summary>
    void OnFailOver(FailOver failOver);
}

/// <summary>The loss of a connection, and what has come of it.</summary>
/// <param name="From">Its node.</param>
/// <param name="To">The next one; null if none was found.</param>
/// <param name="Cause">Why it was lost.</param>
/// <param name="Pause">How long that took.</param>
internal sealed record FailOver(KvEndpoint From, KvEndpoint? To, string Cause, TimeSpan Pause);

/// <content>Finds the next node.</content>
internal sealed partial class ResumingStream
{
    /// <summary>A node's socket takes this much, even if the node does not read.</summary>
    private const int SureWindowBytes = 32 * 1024;

    /// <summary>A node waits up to 5 s for a leader before it answers KVRESUME.</summary>
    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(6);

    /// <summary>The time until the next attempt to begin a session, where no node had a majority.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(2);

    /// <summary>It doubles up to this while nodes refuse sessions, which a new cluster does only briefly.</summary>
    private static readonly TimeSpan MaxRetryInterval = TimeSpan.FromSeconds(30);

    /// <summary>The trouble is over once a connection has lasted so long, even if its request still waits.</summary>
    private static readonly TimeSpan SteadyTime = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan RoundPause = TimeSpan.FromMilliseconds(100);

    private TimeSpan _plainInterval = RetryInterval / 4;
    private bool _isFirst;
    private Trouble? _trouble;
    private ITimer? _handshake;
    private Interruption? _interruption;
    private (long Since, TimeSpan Interval)? _plain;
    private (Stream? Node, Vigilance Level) _watched;

    private TimeProvider Clock => _options.TimeoutClock;

    /// <summary>Leaves the current node. The session goes on wherever it can.</summary>
    /// <param name="cause">Why, for the log.</param>
    /// <param name="mayStay">True unless the node has failed.</param>
    public void Interrupt(string cause, bool mayStay = false)
    {
        Stream? node;
        lock (_gate)
        {
            // Nothing more is sent there, so later requests are known not to have run.
            (node, _interruption) = (_node, _node is null ? _interruption : new(cause, mayStay));
            (_node, WantsToMove) = (null, false);
        }
        node?.Dispose();
    }

    /// <summary>Ends it, unless its unanswered request has run. The reader then gets that reply.</summary>
    public void Withdraw()
    {
        const string Cause = "the request was withdrawn";
        bool mayHaveRun;
        lock (_gate)
            (_session.IsWithdrawn, mayHaveRun) = (true, _session.HasSession);
        if (mayHaveRun)
            Interrupt(Cause, mayStay: true);
        else
            End(new(Cause));
    }

    // Under the gate, after each reply and before each send.
    private void NoteProgress()
    {
        if (_node is null || _session.IsConnecting)
            return;
        UpdateVigilance(_node);
        if (_trouble is not { ConnectedAt: null } trouble || _session.Setback != Setback.None)
            return;
        trouble.ConnectedAt = Clock.GetTimestamp();
        _handshake?.Dispose();
        if (trouble.IsReported || _session.IsWithdrawn)
            return;
        trouble.IsReported = true;
        var failOver = new FailOver(trouble.From, Endpoint, trouble.Cause, Clock.GetElapsedTime(trouble.Since));
        _nodes.OnFailOver(failOver);
    }

    private void UpdateVigilance(Stream node)
    {
        var from = _watched.Node == node ? _watched.Level : Vigilance.Low;
        var to = !_session.IsWorthMoving ? Vigilance.Low
            : _session.UnansweredBytes < SureWindowBytes ? Vigilance.Always : Vigilance.WhenIdle;
        if (to != from)
            Dialer.Watch(node, from, to);
        _watched = (node, to);
    }

    private void RetrySessionIfDue()
    {
        _plain = _session.IsPlain ? _plain ?? (Clock.GetTimestamp(), _plainInterval) : null;
        if (_plain is not var (since, interval) || Clock.GetElapsedTime(since) < interval)
            return;
        _session.EndPlain();
        (_plain, _plainInterval) = (null, interval < MaxRetryInterval / 2 ? 2 * interval : MaxRetryInterval);
    }

    private async Task RecoverAsync(Exception? error)
    {
        var (trouble, mayStay) = LeaveNode(error);
        for (var endpoint = _nodes.After(Endpoint, mayStay); ; endpoint = _nodes.After(endpoint, mayStay: false))
        {
            try
            {
                if (trouble.Attempts > 0 && trouble.Attempts % (_nodes.Count + 1) == 0)
                    await Task.Delay(RoundPause, Clock, _disposed.Token).ConfigureAwait(false);
                if (Clock.GetElapsedTime(trouble.Since) >= _options.FailOverTimeout)
                    throw GiveUp(trouble);
                trouble.Attempts++;
                await _nodes.CheckAsync(endpoint, _disposed.Token).ConfigureAwait(false);
                var (node, address) = await Dialer.DialAsync(endpoint, _options, _disposed.Token).ConfigureAwait(false);
                Use(node, endpoint, address, trouble);
                return;
            }
            catch (KvException failed)
            {
                trouble.Problems[endpoint] = failed.Message;
            }
            catch (OperationCanceledException)
            {
                throw End(new("the connection was closed"));
            }
        }
    }

    private (Trouble Trouble, bool MayStay) LeaveNode(Exception? error)
    {
        Stream? node;
        lock (_gate)
            (node, _node) = (_node, null);
        node?.Dispose();
        _handshake?.Dispose();
        lock (_gate)
        {
            (var setback, var interruption, _interruption) = (_session.Setback, _interruption, null);
            var cause = setback != Setback.None && _session.Problem is { } problem ? problem
                : interruption?.Cause ?? (error is null ? "the server closed it" : Dialer.Reason(error));
            var isOver = _trouble is not { } last || HasOutlived(last);
            var trouble = _trouble = isOver ? new(Endpoint, cause, Clock.GetTimestamp(), _session.Answers) : _trouble!;
            (trouble.ConnectedAt, trouble.Problems[Endpoint]) = (null, $"{Endpoint}: {cause}");
            trouble.WasRefused |= setback != Setback.None;
            (trouble.IsReported, _isFirst) = (trouble.IsReported || _isFirst, false);
            var isNeedless = isOver && setback == Setback.None && _nodes.ReconnectsItself && _session.IsWithoutDoubt;
            if (_end is null && _session.RefusedReplays >= _nodes.Count)
                throw GiveUp(trouble with { Cause = cause });
            if (_end is not null || _hasEndedRequests || isNeedless || !_session.TryRestart())
                throw End(new(cause, error));
            return (trouble, isOver && (interruption?.MayStay ?? setback == Setback.Ended));
        }
    }

    // A node may take a second to refuse a session, which is no progress.
    private bool HasOutlived(Trouble trouble)
    {
        if (_session.Answers > trouble.Answers)
            return true;
        var wasServed = _session.Setback == Setback.None || _session is { Setback: Setback.Ended, HasSession: true };
        return wasServed && trouble.ConnectedAt is { } at && Clock.GetElapsedTime(at) >= SteadyTime;
    }

    private void Use(Stream node, KvEndpoint endpoint, string address, Trouble trouble)
    {
        lock (_gate)
        {
            if (_end is not null)
            {
                node.Dispose();
                throw _end;
            }
            // No node has a majority. The requests get its own errors, and those that need none get their replies.
            if (trouble.WasRefused && trouble.Attempts > _nodes.Count)
            {
                _session.GoPlain();
                _plain = (Clock.GetTimestamp(), RetryInterval);
            }
            _session.WaitedMs = (long)Clock.GetElapsedTime(_waitsSince).TotalMilliseconds;
            (_node, Endpoint, Address, Moves) = (node, endpoint, address, Moves + 1);
            _handshake = Clock.CreateTimer(
                static node => ((Stream)node!).Dispose(), node, HandshakeTimeout, Timeout.InfiniteTimeSpan);
            if (HasRoom())
                GiveRoom();
        }
    }

    private IOException GiveUp(Trouble trouble)
    {
        _nodes.OnFailOver(new(trouble.From, To: null, trouble.Cause, Clock.GetElapsedTime(trouble.Since)));
        var (seconds, problems) = (_options.FailOverTimeout.TotalSeconds, string.Join("; ", trouble.Problems.Values));
        return End(new($"{trouble.Cause}, and no node took over within {seconds:0.###} s ({problems})"));
    }

    private sealed record Interruption(string Cause, bool MayStay);

    /// <summary>The time from a loss until a connection works again.</summary>
    private sealed record Trouble(KvEndpoint From, string Cause, long Since, long Answers)
    {
        public Dictionary<KvEndpoint, string> Problems { get; } = [];

        public int Attempts { get; set; }

        public bool WasRefused { get; set; }

        public bool IsReported { get; set; }

        /// <summary>When the current connection began to work; null until it has.</summary>
        public long? ConnectedAt { get; set; }
    }
}
