using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;

namespace KvStore.Protocol.Resp;

/// <summary>
/// What a connection is sent without having asked for it just then: messages of channels. The store adds, on its turn.
/// Who holds the connection's batch takes out: the store while it executes the batch, else the connection. So there is
/// one of each at any time, and messages stand between replies where they came.
/// </summary>
/// <param name="maxBytes">How much may wait for a client that does not keep up.</param>
public abstract class PushQueue(long maxBytes)
{
    // Made with the first message: most connections never get one. The thread that takes out was woken after that.
    private ConcurrentQueue<byte[]>? _messages;
    private long _bytes;

    // 1 from the message that wakes the connection until it begins to take out; the messages between need not.
    private int _isWoken;

    /// <summary>How many bytes wait.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>
    /// Adds a message. False, and it is lost, when more would wait than may: then the client gets nothing any more, and
    /// its owner calls <see cref="CutOff"/>.
    /// </summary>
    /// <param name="message">
    /// In the format of the connection. Not to be changed: other connections may send it too.
    /// </param>
    public bool TryAdd(byte[] message)
    {
        ArgumentNullException.ThrowIfNull(message);
        if (Interlocked.Add(ref _bytes, message.Length) > maxBytes)
            return false;
        _messages ??= new ConcurrentQueue<byte[]>();
        _messages.Enqueue(message);
        if (Interlocked.Exchange(ref _isWoken, 1) == 0)
            Wake();
        return true;
    }

    /// <summary>Begins to take out: a message that comes from now on wakes the connection again.</summary>
    public void BeginTaking() => Interlocked.Exchange(ref _isWoken, 0);

    /// <summary>Takes out the next message.</summary>
    public bool TryTake([NotNullWhen(true)] out byte[]? message)
    {
        message = null;
        if (_messages is null || !_messages.TryDequeue(out message))
            return false;
        Interlocked.Add(ref _bytes, -message.Length);
        return true;
    }

    /// <summary>Takes messages out into the connection's batch, before the reply that has just begun.</summary>
    /// <param name="reply">The batch's writer.</param>
    /// <param name="portionBytes">It stops once it has taken this much.</param>
    public void MoveTo(ReplyWriter reply, long portionBytes = long.MaxValue)
    {
        ArgumentNullException.ThrowIfNull(reply);
        if (_messages is null || _messages.IsEmpty)
            return;
        BeginTaking();
        for (; portionBytes > 0 && TryTake(out var message); portionBytes -= message.Length)
            reply.Insert(message);
    }

    /// <summary>Closes the connection, whatever it is at. Returns at once.</summary>
    public abstract void CutOff();

    /// <summary>Has the connection take out what waits, now or when it has its batch back. Returns at once.</summary>
    protected abstract void Wake();
}
