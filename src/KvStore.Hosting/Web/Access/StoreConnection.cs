using KvStore.Client;
using KvStore.Node.Observation;

namespace KvStore.Hosting.Web.Access;

/// <summary>A request's connection to the gateway. One caller may use it at a time.</summary>
/// <param name="pipe">The connection.</param>
/// <param name="time">The clock.</param>
/// <param name="maxBytes">Bounds the replies to one pipeline.</param>
/// <param name="aborted">Cancelled when the HTTP client has gone.</param>
internal sealed class StoreConnection(
    ILocalConnection pipe, TimeProvider time, int maxBytes, CancellationToken aborted)
    : IAsyncDisposable
{
    /// <summary>Bounds the replies to one pipeline together, because they are kept in memory.</summary>
    public const int MaxReplyBytes = 32 << 20;

    /// <summary>Bounds the wait for each reply, so that a blocking command cannot keep a request open.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <summary>The reader keeps its buffer, which no budget counts between requests.</summary>
    private const int MaxReusedBytes = 64 * 1024;

    private readonly ReplyReader _reader = new(maxBytes);
    private readonly int _maxBytes = maxBytes;
    private bool _isSpent;

    /// <summary>Ends its waits.</summary>
    public CancellationToken Aborted { get; set; } = aborted;

    /// <summary>True if it has neither logged in nor shown a certificate.</summary>
    public bool IsAnonymous { get; init; }

    /// <summary>True if every pipeline has had all its replies, none was long, and the gateway is silent.</summary>
    public bool IsReusable
    {
        get
        {
            if (_isSpent || !pipe.Input.TryRead(out var read))
                return !_isSpent;
            pipe.Input.AdvanceTo(read.Buffer.Start);
            return false;
        }
    }

    /// <summary>Counts the replies in the node's memory budget.</summary>
    public IBufferClaim? Claim { get; set; }

    /// <summary>
    /// True if the commands only read, so that a long reply may wait for memory. Other commands wait before they are
    /// sent, because their reply may be the only copy of a value.
    /// </summary>
    public bool IsRepeatable { get; set; }

    /// <summary>Runs one command.</summary>
    /// <exception cref="ApiException">The reply is an error, or none came.</exception>
    public async Task<Reply> AskAsync(params KvValue[] command) =>
        ApiException.ThrowIfError((await SendAsync([command]))[0]);

    /// <summary>Runs a pipeline, and returns its replies, errors included.</summary>
    /// <param name="commands">The commands.</param>
    /// <param name="isBarrier">
    /// True for a command that must succeed before later ones are sent. If it fails, its error is the last reply.
    /// </param>
    /// <exception cref="ApiException">The replies are too large, or did not come.</exception>
    public async Task<IReadOnlyList<Reply>> SendAsync(
        IReadOnlyList<KvValue[]> commands, Func<KvValue[], bool>? isBarrier = null)
    {
        if (Claim is not null && !IsRepeatable)
            await Claim.AwaitTurnAsync(Aborted);
        var replies = new List<Reply>(commands.Count);
        (var received, var wasSpent, _isSpent) = (0L, _isSpent, true);
        for (var sent = 1; sent <= commands.Count; sent++)
        {
            RequestWriter.Write(pipe.Output, commands[sent - 1]);
            if (sent < commands.Count && isBarrier?.Invoke(commands[sent - 1]) != true)
                continue;
            await pipe.Output.FlushAsync(Aborted);
            received = await ReadAsync(replies, sent, received);
            if (replies[^1].IsError)
                break;
        }
        _isSpent = wasSpent || received > MaxReusedBytes;
        return replies;
    }

    public ValueTask DisposeAsync() => pipe.DisposeAsync();

    private ApiException TooLarge() => new(
        "TOOLARGE",
        $"the command ran, but its reply exceeds {_maxBytes >> 20} MiB or nests too deeply; use kv");

    // Reads until there are `count` replies, and returns the pipeline's new total of bytes.
    private async Task<long> ReadAsync(List<Reply> replies, int count, long received)
    {
        using var deadline = new CancellationTokenSource(Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, Aborted);
        try
        {
            while (replies.Count < count)
            {
                if (!_reader.TryRead(out var reply))
                {
                    received += await ReceiveAsync(replies, either.Token);
                    if (received > _maxBytes)
                        throw TooLarge();
                    await CoverAsync(received, deadline);
                }
                else if (reply.Kind != ReplyKind.Push)
                {
                    replies.Add(reply);
                    deadline.CancelAfter(Timeout);
                }
            }
            return received;
        }
        catch (OperationCanceledException) when (!Aborted.IsCancellationRequested)
        {
            throw new ApiException("TIMEOUT", $"no reply within {Timeout.TotalSeconds} s; the outcome is unknown");
        }
        catch (ReplyFormatException)
        {
            throw TooLarge();
        }
    }

    private async Task CoverAsync(long received, CancellationTokenSource deadline)
    {
        if (!IsRepeatable)
        {
            Claim?.Count(received);
        }
        else if (Claim?.CoverAsync(received, Aborted) is { IsCompletedSuccessfully: false } turn)
        {
            deadline.CancelAfter(System.Threading.Timeout.InfiniteTimeSpan);
            await turn;
            deadline.CancelAfter(Timeout);
        }
    }

    private async Task<long> ReceiveAsync(List<Reply> replies, CancellationToken cancellation)
    {
        var read = await pipe.Input.ReadAsync(cancellation);
        var length = read.Buffer.Length;
        foreach (var segment in read.Buffer)
            _reader.Append(segment.Span);
        pipe.Input.AdvanceTo(read.Buffer.End);
        if (!read.IsCanceled && (length > 0 || !read.IsCompleted))
            return length;
        var reason = replies is [.., { IsError: true } last] ? last.ToString() : "the outcome is unknown";
        throw new ApiException("UNAVAILABLE", $"the node closed the connection: {reason}");
    }
}
