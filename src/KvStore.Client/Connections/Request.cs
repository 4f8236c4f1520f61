using System.Buffers;
using System.Diagnostics;

namespace KvStore.Client;

/// <summary>What finds another connection for a request that was not executed.</summary>
internal interface IFailOver
{
    /// <summary>Sends a request again that its connection has not executed, or that changes nothing.</summary>
    void SendAgain(Request request);

    /// <summary>Whether another node is to be asked instead of one that refuses.</summary>
    bool IsPassedOver(KvEndpoint node, Reply refusal);
}

/// <summary>Something that is sent in one piece, and the caller that waits for its replies.</summary>
/// <param name="failOver">Null for a request that belongs to its connection.</param>
/// <param name="isRead">It changes nothing, so that it may be sent again whatever has become of it.</param>
internal abstract class Request(IFailOver? failOver, bool isRead)
{
    /// <summary>
    /// How often a read is asked again. One whose reply this client can't take would end connection after connection.
    /// </summary>
    private const int MostRepeats = 3;

    private int _repeats;

    /// <summary>The answer of a node that refuses what it may take a moment later, or another node now.</summary>
    private Reply? _refusal;

    /// <summary>When it last began to wait for a node, in the clock's units.</summary>
    public long WaitsSince { get; set; }

    /// <summary>The connection's ticks when it was sent.</summary>
    public int SentAt { get; set; }

    /// <summary>Its span; null unless it is traced.</summary>
    public Activity? Span { get; init; }

    /// <summary>The name of a caller's command.</summary>
    public virtual KvValue Name => default;

    /// <summary>False for a request that belongs to its connection.</summary>
    public bool CanFailOver => failOver is not null;

    /// <summary>True once no caller waits for it any more.</summary>
    public abstract bool IsCompleted { get; }

    /// <summary>True for one that RESP3 answers by a message, as it does SUBSCRIBE.</summary>
    public virtual bool IsAnsweredByPush => false;

    /// <summary>How long the node may hold it, as <see cref="BlockingTime.Of"/> returns.</summary>
    public virtual TimeSpan BlocksFor => TimeSpan.Zero;

    /// <summary>Writes all of it.</summary>
    public abstract void Write(IBufferWriter<byte> output);

    /// <summary>Takes its next reply; true when that was the last.</summary>
    public abstract bool Take(Reply reply);

    /// <summary>Ends the waiting with an exception.</summary>
    public abstract void Fail(Exception error);

    /// <summary>Hears that its connection has ended before its last reply came.</summary>
    public void Lose(KvConnectionException reason, bool wasSent)
    {
        if (IsCompleted)
            return;
        if (failOver is not null && (!wasSent || (isRead && _repeats++ < MostRepeats)))
            failOver.SendAgain(this);
        else
            Fail(wasSent ? new KvReplyLostException(reason.Message, reason.InnerException) : reason);
    }

    /// <summary>The exception for an error. One that only stands for a lost reply is not the command's own.</summary>
    protected static KvException ExceptionOf(Reply error) => error.Bytes.Span.StartsWith("TIMEOUT the reply was lost"u8)
        ? new KvReplyLostException("no node has kept the reply")
        : new KvErrorException(error);

    /// <summary>Once its last reply has come: asks another node where that is to be done.</summary>
    public void GoOn(KvConnection connection)
    {
        if (Interlocked.Exchange(ref _refusal, null) is not { } refusal)
            return;
        // One that was under way beside another, for which the connection was given up, goes where that went.
        if (!connection.Retired.IsCompleted && !failOver!.IsPassedOver(connection.Endpoint, refusal))
        {
            Fail(new KvErrorException(refusal));
            return;
        }
        connection.Retire();
        failOver!.SendAgain(this);
    }

    /// <summary>True for a reply that speaks of the node, and not of the request: <see cref="GoOn"/> follows.</summary>
    protected bool IsRefusal(Reply reply)
    {
        if (failOver is null || !reply.IsError)
            return false;
        // Not NOLEADER: the node may have run the commands that followed, so a retry would change their order.
        var text = reply.Bytes.Span;
        if (!text.StartsWith("LOADING "u8) && !text.StartsWith("MISCONF "u8) && !text.StartsWith("READONLY no "u8))
            return false;
        _refusal = reply;
        return true;
    }

    /// <summary>Whether a command of that name is answered by a message.</summary>
    protected static bool IsOfChannels(KvValue name) =>
        name.ToString().EndsWith("SUBSCRIBE", StringComparison.OrdinalIgnoreCase);
}
