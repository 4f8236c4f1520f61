using System.Collections.Concurrent;
using System.Diagnostics;
using System.IO.Pipelines;

namespace KvStore.Client;

/// <summary>
/// One connection to one node. Any number of callers use it at once: what they send while a piece is on its way leaves
/// together as the next, and replies come in the order of the requests. It does not fail over: a
/// <see cref="KvClient"/> does. Take one for commands that change their connection, as SELECT does.
/// </summary>
public sealed partial class KvConnection : KvCommands, IDisposable, IAsyncDisposable
{
    /// <summary>Bytes that leave together, give or take a request: more are no faster, and would be kept.</summary>
    private const int BytesAtOnce = 64 * 1024;

    /// <summary>Free bytes to receive into, so that a long reply does not come in crumbs.</summary>
    private const int LeastRoom = 4096;

    private readonly Stream _stream;

    /// <summary>Set for those that a <see cref="KvClient"/> keeps to itself, which do fail over.</summary>
    private readonly ResumingStream? _resuming;
    private readonly PipeWriter _output;
    private readonly ReplyReader _replies = new();
    private readonly KvClientOptions _options;
    private readonly Func<Reply, ValueTask>? _onPush;
    private readonly List<Errand> _greeting;
    private readonly TaskCompletionSource _retired = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<KvConnectionException> _ended =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>What was sent and not answered. The sender adds, and the receiver takes away.</summary>
    private readonly ConcurrentQueue<Request> _sent = new();

    /// <summary>Guards the fields below.</summary>
    private readonly Lock _gate = new();
    private List<Request> _queued = [];
    private bool _isSending;
    private bool _isReceiving = true;
    private Request? _last;
    private KvConnectionException? _end;

    // The sender's own: what it has taken out of the queue, and how many of that were written.
    private List<Request> _leaving = [];
    private int _written;

    private KvConnection(
        Stream stream, KvEndpoint endpoint, string address, KvClientOptions options, Func<Reply, ValueTask>? onPush)
    {
        (_stream, _resuming) = (stream, stream as ResumingStream);
        _output = PipeWriter.Create(stream, new StreamPipeWriterOptions(minimumBufferSize: BytesAtOnce));
        _options = options;
        _onPush = onPush;
        Endpoint = endpoint;
        Address = address;
        // The greeting leaves with the first command, and so costs no time of its own.
        _greeting = Greeting(options);
        _queued.AddRange(_greeting);
        StartWatching();
        _ = ReceiveAsync();
    }

    /// <summary>Where the node listens.</summary>
    public KvEndpoint Endpoint => _resuming?.Endpoint ?? field;

    /// <summary>The address that answered, of those that the host has.</summary>
    public string Address => _resuming?.Address ?? field;

    /// <summary>Completes when the connection has ended and its last message was handled, and says why.</summary>
    public Task<KvConnectionException> Ended => _ended.Task;

    /// <summary>Completes when the connection takes no more commands, whichever side ended it.</summary>
    internal Task Retired => _retired.Task;

    /// <summary>Why it has ended; null until it has.</summary>
    internal string? Problem => _end?.InnerException is { } cause ? Dialer.Reason(cause) : _end?.Message;

    /// <summary>While it is set, <see cref="TrySend"/> refuses the requests that can go to another node.</summary>
    internal bool IsPaused
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    private protected override TimeProvider Time => _options.Time;

    /// <summary>Connects to a node.</summary>
    /// <param name="endpoint">The node.</param>
    /// <param name="options">Everything but its endpoints counts.</param>
    /// <param name="onPush">
    /// Gets what answers no command, as messages of channels. The connection is not read until it has returned.
    /// </param>
    /// <param name="cancellation">Ends the waiting.</param>
    /// <exception cref="KvConnectionException">The node can't be reached.</exception>
    public static async Task<KvConnection> OpenAsync(
        KvEndpoint endpoint,
        KvClientOptions? options = null,
        Func<Reply, ValueTask>? onPush = null,
        CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(endpoint);
        options ??= new KvClientOptions();
        var (stream, address) = await Dialer.DialAsync(endpoint, options, cancellation).ConfigureAwait(false);
        return new KvConnection(stream, endpoint, address, options, onPush);
    }

    /// <summary>Connects to a node, and to the next ones when that fails.</summary>
    internal static async Task<KvConnection> OpenResumingAsync(
        KvEndpoint endpoint, KvClientOptions options, INodeChoice nodes, CancellationToken cancellation)
    {
        var (stream, address) = await Dialer.DialAsync(endpoint, options, cancellation).ConfigureAwait(false);
        return new(new ResumingStream(stream, endpoint, address, options, nodes), endpoint, address, options, null);
    }

    /// <summary>Closes the connection at once. Replies that have not come are lost.</summary>
    public void Dispose() => Close(new KvConnectionException($"the connection to {Endpoint} was closed by the client"));

    /// <summary>Waits for the replies that are due, and closes the connection.</summary>
    public async ValueTask DisposeAsync()
    {
        Retire();
        await _ended.Task.ConfigureAwait(false);
    }

    /// <summary>Has a node that can't be used say so.</summary>
    /// <exception cref="KvErrorException">It is loading, or wants another password.</exception>
    public async Task CheckAsync(CancellationToken cancellation = default)
    {
        var ping = SendUntracedAsync(["PING"], cancellation);
        await Task.WhenAny(ping).ConfigureAwait(false);
        // Where the greeting was refused, as for a wrong password, that says more than what PING answers then. And a
        // node that does not know a level would answer at a lower one.
        if (_greeting.Find(static errand => errand.Answer is { IsError: true }) is { Answer: { } refusal })
            throw new KvErrorException(WithoutArguments(refusal));
        await ping.ConfigureAwait(false);
    }

    /// <summary>Has a node in cluster mode forward commands, since a redirected one would lose its order.</summary>
    internal async Task AvoidRedirectsAsync(CancellationToken cancellation)
    {
        if (_greeting[0].Answer?.Find("mode")?.ToString() != "cluster")
            return;
        try
        {
            await SendUntracedAsync(["KVCLUSTER", "FORWARD"], cancellation).ConfigureAwait(false);
        }
        catch (KvErrorException)
        {
            // A node of Redis Cluster, or a user without the permission, still gets answers for the node's own slots.
        }
    }

    /// <summary>Takes a request; false when the connection takes none any more.</summary>
    internal bool TrySend(Request request)
    {
        lock (_gate)
        {
            if (_end is not null || _last is not null || (IsPaused && request.CanFailOver))
                return false;
            if (_queued.Count >= _options.MaxWaiting)
            {
                request.Fail(new KvConnectionException($"{_queued.Count} commands are queued: await some first"));
                return true;
            }
            request.Span?.SetServer(Endpoint);
            _queued.Add(request);
            if (_isSending)
                return true;
            _isSending = true;
        }
        StartSending();
        return true;
    }

    /// <summary>
    /// Has the node forget what was done with the connection: what it watches, its database, a transaction that was
    /// begun. False when the connection has ended.
    /// </summary>
    internal bool TryReset()
    {
        // RESET would also end the session, and the next one costs a write.
        if (_resuming is { IsOpaque: false } && _resuming.Settings == _greeting.Count && _resuming.IsIdle)
            return TrySend(new Errand(["UNWATCH"]));
        return TrySend(new Errand(["RESET"])) && Greeting(_options).TrueForAll(TrySend);
    }

    /// <summary>Ends the wait of a blocking command. If it has taken an element, its reply still comes.</summary>
    internal void Withdraw()
    {
        if (_resuming is null)
            Dispose();
        else
            _resuming.Withdraw();
    }

    /// <summary>Takes no more requests, and closes the connection when those that it has are answered.</summary>
    internal void Retire()
    {
        lock (_gate)
        {
            if (_end is not null || _last is not null)
                return;
            _last = new Errand(["PING"]);
            _queued.Add(_last);
            _retired.TrySetResult();
            if (_isSending)
                return;
            _isSending = true;
        }
        StartSending();
    }

    /// <summary>Sends a command of the client itself, which belongs to no caller's trace.</summary>
    internal Task<Reply> SendUntracedAsync(KvValue[] command, CancellationToken cancellation) =>
        SendAsync(command, Whole, isRead: false, span: null, cancellation);

    private protected override Task<T> SendAsync<T>(
        KvValue[] command, Func<Reply, T> convert, bool isRead, CancellationToken cancellation) =>
        Spans.HaveListeners
            ? SendTracedAsync(command, convert, isRead, cancellation)
            : SendAsync(command, convert, isRead, span: null, cancellation);

    // Separate, so that only a traced command allocates the closure.
    private Task<T> SendTracedAsync<T>(
        KvValue[] command, Func<Reply, T> convert, bool isRead, CancellationToken cancellation) =>
        Spans.OfCommandAsync(command, _options, span => SendAsync(command, convert, isRead, span, cancellation));

    private Task<T> SendAsync<T>(
        KvValue[] command, Func<Reply, T> convert, bool isRead, Activity? span, CancellationToken cancellation)
    {
        if (cancellation.IsCancellationRequested)
            return Task.FromCanceled<T>(cancellation);
        var request = new Command<T>(command, convert, failOver: null, isRead, cancellation) { Span = span };
        if (!TrySend(request))
            request.Fail(_end ?? new KvConnectionException($"the connection to {Endpoint} is being closed"));
        return request.Task;
    }

    // A server without HELLO repeats the command's arguments, and so the password.
    private static Reply WithoutArguments(Reply error) =>
        error.Bytes.Span.IndexOf(", with args"u8) is >= 0 and var end
            ? new Reply(ReplyKind.Error, error.Bytes[..end].ToArray())
            : error;

    private static List<Errand> Greeting(KvClientOptions options)
    {
        KvValue[] user = options.Password is null ? [] : ["AUTH", options.User ?? "default", options.Password];
        KvValue[] name = options.Name is null ? [] : ["SETNAME", options.Name];
        List<Errand> greeting = [new(["HELLO", "3", .. user, .. name])];
        if (options.Database != 0)
            greeting.Add(new Errand(["SELECT", options.Database]));
        if (options.Consistency is { } level)
            greeting.Add(new Errand(["CONSISTENCY", level.ToString()]));
        return greeting;
    }

    // A request that nothing is ahead of leaves on its caller's thread, which is the fastest. Where others are under
    // way, more are likely to come: they leave together from another thread, a moment later.
    private void StartSending()
    {
        if (_sent.IsEmpty)
            _ = SendAsync();
        else
            ThreadPool.UnsafeQueueUserWorkItem(static self => _ = self.SendAsync(), this, preferLocal: false);
    }
}
