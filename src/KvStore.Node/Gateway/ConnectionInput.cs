using System.Runtime.InteropServices;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Protocol.Resp;
using KvStore.Serving.Sessions;

namespace KvStore.Node.Gateway;

/// <summary>
/// The bytes that a connection has received and not yet executed, and their parser. Commands point into the bytes, so
/// these are kept until the batch is reset. The transport bounds them.
/// </summary>
internal sealed partial class ConnectionInput(
    IActorRef connection, IClientTransport transport, GatewayEnvironment gateway, CommandTable commands)
{
    // What Redis takes of a client that has yet to log in: ten arguments of 16 KiB. Few of them could else hold all
    // that kv.limits.input allows.
    private const int MaxBytesBeforeLogin = 10 * 16 * 1024;

    private static readonly byte[] NotLoggedIn = "-NOAUTH Authentication required.\r\n"u8.ToArray();

    private static readonly byte[] TooMuchInput =
        "-ERR too much memory is used by incomplete requests on this node; see kv.limits.input\r\n"u8.ToArray();

    private static readonly byte[] Stalled =
        "-ERR a large request stalled while other clients waited for its memory; see kv.limits.input\r\n"u8.ToArray();

    private static readonly byte[] PipelineTooLong =
        "-ERR pipeline exceeds its share of kv.limits.buffers, and the rest was not executed; read replies sooner\r\n"u8
            .ToArray();

    /// <summary>A send to a client that does read may stall for a moment too.</summary>
    private static readonly TimeSpan LeastStall = TimeSpan.FromMilliseconds(50);

    private readonly RequestParser _parser = new(gateway.Limits, commands)
    {
        IsRespOnly = gateway.Settings.IsRespOnly,
        RoomBytes = () => gateway.Clients.Memory.LongestRequestBytes(),
    };

    private readonly List<Received> _chunks = [];

    // The chunks that are parsed whole, and the bytes that are of the next.
    private int _parsedChunks;
    private int _parsedBytes;

    // What the registry counts for this connection.
    private long _countedBytes;

    // The part of that in the budget's share for input. A request with a claim is counted there instead.
    private long _budgetBytes;

    // The size of the open transaction after the last batch.
    private long _queuedBytes;

    // The rest of the input was dropped. The commands before it still run, and then the client gets an error.
    private bool _isCut;

    /// <summary>True once the client has ended its input in order, and none of it was dropped.</summary>
    public bool HasEnded { get => field && !_isCut; set; }

    /// <summary>True if the client spoke HTTP. Nothing of what it sent may be executed.</summary>
    public bool IsHttp => _parser.IsHttp;

    /// <summary>True if no part of a further request has arrived.</summary>
    public bool IsEmpty => _chunks.Count == 0 && _parser.HeldBytes == 0;

    public void Add(Received chunk)
    {
        gateway.Clients.CountReceived(chunk.Length);
        _chunks.Add(chunk);
    }

    /// <summary>Fills an empty batch with the complete commands; false if there are none.</summary>
    public bool TryParse(CommandBatch batch, ClientSession session)
    {
        for (; _parsedChunks < _chunks.Count && MayParse(batch, session); _parsedChunks++, _parsedBytes = 0)
        {
            var (bytes, length) = _chunks[_parsedChunks];
            _parsedBytes += _parser.Parse(bytes.AsMemory(_parsedBytes, length - _parsedBytes), batch);
            if (_parsedBytes < length)
                break;
        }
        if (batch.Count == 0)
        {
            Reset(batch);
            if (HasEnded && !IsWaiting)
                _parser.Finish(batch);
        }
        commands.RestoreNames(batch);
        return batch.Count > 0 && !IsHttp;
    }

    /// <summary>Releases what a batch has used. Only a large transaction that is still open keeps its claim.</summary>
    public void OnExecuted(CommandBatch batch, ClientSession session)
    {
        Reset(batch);
        if (session.QueuedBytes < Math.Max(_queuedBytes, RequestLimits.LargeRequestBytes))
        {
            ReleaseTurn();
            _hasLostTurn = false;
        }
        _queuedBytes = session.QueuedBytes;
    }

    /// <summary>Reads on while a send waits. True if the input was cut now, so the client gets more time.</summary>
    public bool OnSendStalled(ClientSession session, TimeSpan waited)
    {
        if (_isCut || HasEnded || waited < LeastStall)
            return false;
        var isLoggedIn = !HasToLogIn(session);
        // Until the timeout, the client may merely be slow, or another may give memory back.
        _isCut = !transport.TryReadFurther(isLoggedIn) && isLoggedIn && waited > gateway.Settings.WriteTimeout;
        if (_isCut)
            transport.DiscardInput();
        return _isCut;
    }

    /// <summary>Empties the batch, and releases the bytes of its commands.</summary>
    private void Reset(CommandBatch batch)
    {
        var requests = batch.Count;
        batch.Reset();
        if (_parsedChunks == 0)
            return;
        transport.Release(CollectionsMarshal.AsSpan(_chunks)[.._parsedChunks], requests);
        _chunks.RemoveRange(0, _parsedChunks);
        _parsedChunks = 0;
    }

    /// <summary>
    /// Counts the incomplete request towards the node's limits. If it exceeds one, drops it and returns the error.
    /// </summary>
    public byte[]? CheckLimits(ClientSession session)
    {
        if (_isCut)
        {
            Abandon();
            return PipelineTooLong;
        }
        var more = _parser.HeldBytes - _countedBytes;
        var isLarge = _parser.AnnouncedBytes > RequestLimits.LargeRequestBytes;
        if (more == 0 && !isLarge)
            return null;
        _countedBytes += more;
        CountInBudget();
        var error = !gateway.Clients.TryHold(more, session.IsSpared) && !HasClaim ? TooMuchInput
            : (isLarge || _countedBytes > MaxBytesBeforeLogin) && HasToLogIn(session) ? NotLoggedIn
            : null;
        // The error may wait for its client, and meanwhile others would be refused for what this one holds.
        if (error is not null)
            Abandon();
        return error;
    }

    /// <summary>Drops the incomplete request, and counts it out.</summary>
    public void Abandon()
    {
        _parser.Abandon();
        ReleaseTurn();
        gateway.Clients.TryHold(-_countedBytes);
        _countedBytes = 0;
        CountInBudget();
    }

    private void CountInBudget()
    {
        var bytes = HasClaim && !IsWaiting ? 0 : Math.Max(0, _countedBytes - ReadAhead.LightBytes);
        if (bytes != _budgetBytes)
            gateway.Clients.Memory.Input.Add(bytes - _budgetBytes);
        _budgetBytes = bytes;
    }

    private bool HasToLogIn(ClientSession session) =>
        session.User == User.Anonymous && session.CertificateName is null && gateway.Clients.NeedsLogin();
}
