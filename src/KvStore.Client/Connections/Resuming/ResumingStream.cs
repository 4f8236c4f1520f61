using System.Net.Sockets;
using System.Security.Cryptography;

namespace KvStore.Client;

/// <summary>
/// A connection that outlives its node: RESP requests go in, and each gets one reply, whichever minority of the nodes
/// fails. It runs a <see cref="ResumableSession"/> over one node's connection after another. When it cannot go on, a
/// read throws <see cref="IOException"/>. One caller may read while one writes, and only a read finds the next node.
/// </summary>
internal sealed partial class ResumingStream : Stream
{
    /// <summary>A write waits while more than this has yet to leave.</summary>
    private const int MaxUnsentBytes = 128 * 1024;

    /// <summary>Guards the session and the fields below.</summary>
    private readonly Lock _gate = new();
    private readonly ResumableSession _session;
    private readonly ByteQueue _output = new();
    private readonly CancellationTokenSource _disposed = new();
    private readonly KvClientOptions _options;
    private readonly INodeChoice _nodes;

    // Null while it looks for a node.
    private Stream? _node;
    private bool _isSending;
    private Stream? _sendingTo;
    private Stream? _broken;
    private bool _endsRequests;
    private bool _hasEndedRequests;
    private TaskCompletionSource? _room;
    private IOException? _end;

    // When the first unanswered request became that.
    private long _waitsSince;

    // The reader's own.
    private ReadOnlyMemory<byte> _replies;

    /// <summary>Begins with an open connection, on which nothing has been sent.</summary>
    public ResumingStream(
        Stream? node, KvEndpoint endpoint, string address, KvClientOptions options, INodeChoice nodes)
    {
        (_node, Endpoint, Address, _options, _nodes) = (node, endpoint, address, options, nodes);
        _session = new(static () => RandomNumberGenerator.GetHexString(32)) { AvoidsLoading = !nodes.ChecksNodes };
    }

    /// <summary>Begins without a connection. The first read opens one, if possible to this node.</summary>
    public ResumingStream(KvEndpoint first, KvClientOptions options, INodeChoice nodes)
        : this(node: null, first, address: "", options, nodes)
    {
        _interruption = new("it has not connected yet", MayStay: true);
        _isFirst = true;
    }

    /// <summary>Its current or last node.</summary>
    public KvEndpoint Endpoint { get; private set; }

    public string Address { get; private set; }

    /// <summary>Once it has ended: true if no unanswered request has run, or ever will.</summary>
    public bool HasRunNothing { get; private set; }

    /// <summary>True while it looks for a node, or waits for that one's leader.</summary>
    public bool IsRecovering => Read(static self => self._node is null || self._session.IsConnecting);

    /// <summary>Set to have it leave its node before the next request that follows no unanswered one.</summary>
    public bool WantsToMove { get; set; }

    /// <summary>How often it has connected again.</summary>
    public int Moves { get; private set; }

    /// <inheritdoc cref="ResumableSession.HasSession"/>
    public bool HasSession => Read(static self => self._session.HasSession);

    /// <summary>True if it ends with its node's connection.</summary>
    public bool IsOpaque => Read(static self => self._session.IsOpaque);

    /// <summary>True if it has subscriptions that another node could continue.</summary>
    public bool IsSubscribed =>
        Read(static self => self._session is { IsOpaque: false, State.Subscriber.IsSubscribed: true });

    /// <summary>True if every request has been answered.</summary>
    public bool IsIdle => Read(static self => self._session.IsIdle);

    /// <inheritdoc cref="ConnectionState.Changes"/>
    public long Settings => Read(static self => self._session.State.Changes);

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => Length; set => throw new NotSupportedException(); }

    /// <summary>The next replies, without a copy. They are valid until the next read.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> ReadRepliesAsync()
    {
        while (true)
        {
            var (replies, node, room, maySend) = TakeReplies();
            if (maySend)
                _ = SendAsync();
            if (!replies.IsEmpty)
                return replies;
            Exception? error = null;
            try
            {
                if (node is not null && await node.ReadAsync(room).ConfigureAwait(false) is > 0 and var count)
                {
                    _session.OnInput(count);
                    continue;
                }
            }
            catch (Exception lost) when (IsLoss(lost))
            {
                error = lost;
            }
            await RecoverAsync(error).ConfigureAwait(false);
        }
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_replies.IsEmpty)
            _replies = await ReadRepliesAsync().ConfigureAwait(false);
        var count = Math.Min(_replies.Length, buffer.Length);
        _replies[..count].CopyTo(buffer);
        _replies = _replies[count..];
        return count;
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        // A subscriber stays, because the next node may not be able to continue.
        if (WantsToMove && IsIdle && !IsSubscribed)
            Interrupt("another node leads", mayStay: true);
        bool maySend, holdsTooMuch;
        lock (_gate)
        {
            if (_end is { } end)
                return ValueTask.FromException(end);
            // A new request has its own time to find a node.
            if (_session.IsIdle)
                (_waitsSince, _trouble) = (Clock.GetTimestamp(), _trouble?.ConnectedAt is null ? _trouble : null);
            _session.Add(buffer.Span);
            RetrySessionIfDue();
            (maySend, holdsTooMuch) = (TryBeginSending(), _session.HoldsTooMuch);
        }
        if (holdsTooMuch)
            return ValueTask.FromException(End(new("the request is too long")));
        if (maySend)
            _ = SendAsync();
        lock (_gate)
        {
            return _end is not null || HasRoom()
                ? default
                : new((_room ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task);
        }
    }

    /// <summary>No more requests come. The node learns that after the last, and then ends the connection.</summary>
    public void EndRequests()
    {
        bool maySend;
        lock (_gate)
        {
            _endsRequests = true;
            maySend = TryBeginSending();
        }
        if (maySend)
            _ = SendAsync();
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            End(new("the connection was closed"));
            _disposed.Cancel();
        }
        base.Dispose(disposing);
    }

    private static bool IsLoss(Exception error) =>
        error is IOException or SocketException or ObjectDisposedException or OperationCanceledException;

    private T Read<T>(Func<ResumingStream, T> read)
    {
        lock (_gate)
            return read(this);
    }

    private (ReadOnlyMemory<byte> Replies, Stream? Node, Memory<byte> Room, bool MaySend) TakeReplies()
    {
        lock (_gate)
        {
            var answers = _session.Answers;
            var replies = _session.TakeReplies();
            _waitsSince = _session.Answers > answers ? Clock.GetTimestamp() : _waitsSince;
            NoteProgress();
            var maySend = TryBeginSending();
            if (_room is not null && HasRoom())
                GiveRoom();
            if (!replies.IsEmpty || _session.Setback != Setback.None)
                return (replies, null, default, maySend);
            return (default, _node, _session.GetInput(), maySend);
        }
    }

    // While it looks for a node, the caller keeps its later requests, which are then known not to have run.
    private bool HasRoom() =>
        _node is not null && _node != _broken && _session is { UnsentBytes: <= MaxUnsentBytes, AwaitsAdmission: false };

    private bool TryBeginSending()
    {
        if (_isSending || _node is null || _node == _broken || _hasEndedRequests)
            return false;
        var hasOutput = _session.TryTakeOutput(_output);
        // A connection without any state is ready without a reply.
        NoteProgress();
        if (!hasOutput)
        {
            _hasEndedRequests = _endsRequests && _session is { UnsentBytes: 0, IsConnecting: false };
            if (!_hasEndedRequests)
                return false;
        }
        (_isSending, _sendingTo) = (true, _node);
        return true;
    }

    private async Task SendAsync()
    {
        var node = _sendingTo;
        while (node is not null)
        {
            var isBroken = false;
            try
            {
                if (_output.Length > 0)
                    await node.WriteAsync(_output.Memory).ConfigureAwait(false);
                else
                    await Dialer.EndOutputAsync(node).ConfigureAwait(false);
            }
            catch (Exception error) when (IsLoss(error))
            {
                // The reader gets the node's last replies, and then the same failure.
                isBroken = true;
            }
            lock (_gate)
            {
                _output.Drop(_output.Length);
                (_isSending, _broken) = (false, isBroken ? node : _broken);
                node = TryBeginSending() ? _sendingTo : null;
                _output.Release();
                if (HasRoom())
                    GiveRoom();
            }
        }
    }

    private void GiveRoom()
    {
        _room?.SetResult();
        _room = null;
    }

    private IOException End(IOException reason)
    {
        Stream? node;
        lock (_gate)
        {
            if (_end is null)
                (_end, HasRunNothing) = (reason, _session.IsWithoutDoubt);
            (node, _node) = (_node, null);
            GiveRoom();
        }
        node?.Dispose();
        _handshake?.Dispose();
        return _end;
    }
}
