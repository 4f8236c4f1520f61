using System.Buffers;
using KvStore.Client;
using KvStore.Commands;
using KvStore.Commands.Sessions;
using KvStore.Node.Clients;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Cluster;

/// <summary>
/// A client's connection to one process: Tells the store the batches that a socket's would, and has the replies travel
/// back. It breaks when the process ends, and the client hears of it a little later.
/// </summary>
internal sealed class Connection : ClientBatch, IClientConnection
{
    private readonly EventQueue _queue;
    private readonly NodeProcess _process;
    private readonly RequestParser _parser = new(RequestLimits.Default, StoreCommands.Table);
    private readonly ReplyReader _reader = new();
    private readonly Func<TimeSpan> _delay;
    private readonly Queue<(byte[] Replies, BatchStatus Status)> _underWay = new();
    private bool _isBroken;
    private bool _isExecuting;

    /// <summary>Connects.</summary>
    /// <param name="queue">The runtime's events.</param>
    /// <param name="process">The process.</param>
    /// <param name="id">Of the connection; growing.</param>
    /// <param name="connectedAtMs">When, by the machine's clock.</param>
    /// <param name="delay">What the way takes, each time.</param>
    /// <param name="levels">The consistency levels of its commands.</param>
    public Connection(
        EventQueue queue,
        NodeProcess process,
        long id,
        long connectedAtMs,
        Func<TimeSpan> delay,
        ConsistencyLevels levels = default)
        : base(RequestLimits.Default)
    {
        _queue = queue;
        _process = process;
        _delay = delay;
        Session = new ClientSession(id, $"client:{id}", "gateway", connectedAtMs)
        {
            DefaultLevels = levels,
        };
        process.Lifetime.Ended += () => _queue.After(_delay(), Break);
    }

    /// <inheritdoc/>
    public Action<Reply>? Replied { get; set; }

    /// <inheritdoc/>
    public Action? Broken { get; set; }

    /// <inheritdoc/>
    public Action<Reply?>? Unread { get; set; }

    /// <summary>Set to get the bytes of the replies instead.</summary>
    public Action<byte[]>? Received { get; set; }

    /// <inheritdoc/>
    public override ClientSession Session { get; }

    /// <inheritdoc/>
    public bool IsBroken => _isBroken || !_process.Lifetime.IsAlive;

    /// <inheritdoc/>
    public void Send(ReadOnlyMemory<byte> requests)
    {
        _process.OpenBatches++;
        _isExecuting = true;
        _queue.After(_delay(), () => Execute(requests), _process.Lifetime);
    }

    /// <inheritdoc/>
    public void HangUp()
    {
        _isBroken = true;
        Replied = null;
        Broken = null;
        Release();
    }

    /// <inheritdoc/>
    public void Close() => _queue.After(
        _delay(),
        () =>
        {
            Session.IsGone = true;
            _process.Store.Tell(new ClientLeft(Session), ActorRefs.NoSender);
        },
        _process.Lifetime);

    /// <inheritdoc/>
    public override void OnExecuted(BatchStatus status)
    {
        var replies = Commands.Output.Written.ToArray();
        Commands.Output.Clear();
        // A process that was killed in this very turn has sent nothing any more.
        if (!_process.Lifetime.IsAlive)
            return;
        // What is sent first arrives first, however long each takes.
        _underWay.Enqueue((replies, status));
        _queue.After(_delay(), Receive);
        if (status == BatchStatus.OutputFull)
        {
            _process.Store.Tell(this, ActorRefs.NoSender);
            return;
        }
        Commands.Reset();
        _process.OpenBatches--;
        _isExecuting = false;
        Release();
    }

    // As a real connection does, once either side has ended it and its batch is back.
    private void Release()
    {
        if (_isBroken && !_isExecuting && Session.IsRemembered)
            _queue.After(_delay(), () => _process.Store.Tell(new ClientGone(Session), sender: null), _process.Lifetime);
    }

    private void Execute(ReadOnlyMemory<byte> requests)
    {
        _parser.Parse(new ReadOnlySequence<byte>(requests), Commands);
        _process.Store.Tell(this, ActorRefs.NoSender);
    }

    private void Receive()
    {
        var (replies, status) = _underWay.Dequeue();
        _reader.Append(replies);
        // What the end of the connection has overtaken: the client has taken it for unknown, and another connection.
        if (_isBroken)
        {
            if (Unread is { } unread && (_reader.TryRead(out var late) || status == BatchStatus.Close))
            {
                Unread = null;
                unread(late);
            }
            return;
        }
        if (Received is { } received)
            received(replies);
        while (_reader.TryRead(out var reply))
            Replied?.Invoke(reply);
        if (status == BatchStatus.Close)
            Break();
    }

    private void Break()
    {
        if (_isBroken)
            return;
        _isBroken = true;
        Release();
        Broken?.Invoke();
    }
}
