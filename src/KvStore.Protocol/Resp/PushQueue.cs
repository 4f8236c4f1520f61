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
    // Each is a byte[] or a CountedPush.
    private ConcurrentQueue<object>? _messages;
    private long _bytes;
    private CountedPush? _lent;

    // Dequeued, but too long for its portion. TryPeek would keep the queue from freeing what is taken.
    private object? _first;

    // The taker checks it after each dequeue, since Discard may have removed the message before that one.
    private volatile bool _isDiscarded;

    // 1 from the message that wakes the connection until it begins to take out; the messages between need not.
    private int _isWoken;

    /// <summary>The most bytes that may wait.</summary>
    public long MaxBytes => maxBytes;

    /// <summary>The bytes that wait, with those of a long message that is being sent.</summary>
    public long HeldBytes => Bytes + (Volatile.Read(ref _lent)?.Message.Length ?? 0);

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
        return TryAdd(message, message.Length);
    }

    /// <summary>Adds a message that counts in the node's budget until it is taken or discarded.</summary>
    public bool TryAddCounted(CountedPush push)
    {
        ArgumentNullException.ThrowIfNull(push);
        push.Hold();
        if (TryAdd(push, push.Message.Length))
            return true;
        push.Release();
        return false;
    }

    /// <summary>Begins to take out: a message that comes from now on wakes the connection again.</summary>
    public void BeginTaking() => Interlocked.Exchange(ref _isWoken, 0);

    /// <summary>Takes out the next message.</summary>
    public bool TryTake([NotNullWhen(true)] out byte[]? message)
    {
        message = Dequeue() is { } item ? Remove(item) : null;
        return message is not null && !_isDiscarded;
    }

    /// <summary>
    /// Takes the next bytes to send; empty if none wait. Short messages are copied to the empty output of the batch.
    /// A long one is sent from the array that its readers share, and stays counted until <see cref="OnSent"/>.
    /// </summary>
    public ReadOnlyMemory<byte> TakePortion(CommandBatch batch)
    {
        ArgumentNullException.ThrowIfNull(batch);
        BeginTaking();
        var output = batch.Output;
        while (Dequeue() is { } item)
        {
            if (_isDiscarded || MessageOf(item).Length > ReplyBuffer.RetainedBytes - output.Length)
            {
                if (output.Length == 0 && !_isDiscarded)
                    return Lend(item);
                _first = item;
                break;
            }
            batch.Reply.Insert(Remove(item));
        }
        return output.Bytes.AsMemory(0, output.Length);
    }

    /// <summary>Notes that the last portion has left.</summary>
    public void OnSent()
    {
        if (_lent is not null)
            Interlocked.Exchange(ref _lent, null)?.Release();
    }

    /// <summary>Drops all messages, and those that follow. Any thread, and the taker must call it last.</summary>
    public void Discard()
    {
        Interlocked.Exchange(ref _isDiscarded, value: true);
        OnSent();
        while (Dequeue() is { } item)
            Remove(item);
    }

    /// <summary>Takes messages out into the connection's batch, before the reply that has just begun.</summary>
    /// <param name="reply">The batch's writer.</param>
    public void MoveTo(ReplyWriter reply)
    {
        ArgumentNullException.ThrowIfNull(reply);
        if (_messages is null || (_messages.IsEmpty && _first is null))
            return;
        BeginTaking();
        while (TryTake(out var message))
            reply.Insert(message);
    }

    /// <summary>Closes the connection, whatever it is at. Returns at once.</summary>
    public abstract void CutOff();

    /// <summary>Has the connection take out what waits, now or when it has its batch back. Returns at once.</summary>
    protected abstract void Wake();

    private static byte[] MessageOf(object item) => item is CountedPush counted ? counted.Message : (byte[])item;

    private bool TryAdd(object item, int sizeBytes)
    {
        if (Interlocked.Add(ref _bytes, sizeBytes) > maxBytes)
            return false;
        (_messages ??= new()).Enqueue(item);
        if (Interlocked.Exchange(ref _isWoken, 1) == 0)
            Wake();
        if (_isDiscarded)
            Discard();
        return true;
    }

    private object? Dequeue() =>
        (_first is null ? null : Interlocked.Exchange(ref _first, null))
        ?? (_messages is not null && _messages.TryDequeue(out var item) ? item : null);

    private byte[] Remove(object item)
    {
        var message = MessageOf(item);
        (item as CountedPush)?.Release();
        Interlocked.Add(ref _bytes, -message.Length);
        return message;
    }

    private byte[] Lend(object item)
    {
        _lent = item as CountedPush;
        return Remove(MessageOf(item));
    }
}
