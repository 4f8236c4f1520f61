using System.Buffers;
using KvStore.Client;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Records;

namespace KvStore.Migration.Import.Writing;

/// <summary>Handles the reply to a command on <paramref name="key"/>.</summary>
internal delegate void ReplyHandler(RecordKey key, Reply reply);

/// <summary>
/// Encoded commands that are sent as one request, and their replies. It is reused, so a command allocates nothing. The
/// connection's threads use it between <see cref="Start"/> and the last reply; the importing thread at other times.
/// </summary>
internal sealed class CommandBatch() : Request(failOver: null, isRead: false)
{
    /// <summary>A type, the digits of a number, and two line ends.</summary>
    private const int FramingBytes = 1 + 20 + 2 + 2;

    private readonly ArrayBufferWriter<byte> _bytes = new();
    private readonly List<(ReplyHandler Handler, int Database, int KeyStart, int KeyLength)> _commands = [];
    private readonly List<Reply> _replies = [];
    private TaskCompletionSource<Exception?> _done = new();

    public int Count => _commands.Count;

    public int Bytes => _bytes.WrittenCount;

    /// <inheritdoc/>
    public override bool IsCompleted => _done.Task.IsCompleted;

    /// <summary>Starts a command with its name and key, which <paramref name="more"/> words follow.</summary>
    public void Begin(ReadOnlySpan<byte> name, RecordKey key, int more, ReplyHandler handler)
    {
        _bytes.Advance(RequestWriter.Header(_bytes.GetSpan(FramingBytes), '*', 2 + more));
        Add(name);
        Add(key.Name);
        _commands.Add((handler, key.Database, Bytes - 2 - key.Name.Length, key.Name.Length));
    }

    public void Add(ReadOnlySpan<byte> word)
    {
        var room = _bytes.GetSpan(FramingBytes + word.Length);
        var length = RequestWriter.Header(room, '$', word.Length);
        word.CopyTo(room[length..]);
        "\r\n"u8.CopyTo(room[(length + word.Length)..]);
        _bytes.Advance(length + word.Length + 2);
    }

    /// <summary>Prepares for being sent.</summary>
    public void Start() => _done = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Waits for the replies, passes them to their handlers, and empties the batch.</summary>
    /// <exception cref="NoConnectionException">Not all of them came.</exception>
    public void Finish(TimeSpan timeout)
    {
#pragma warning disable VSTHRD002 // Sources pass spans, so they cannot await. Blocking is their back pressure.
        if (!_done.Task.Wait((int)Math.Min(timeout.TotalMilliseconds, int.MaxValue)))
            throw new NoConnectionException($"no reply from the node within {timeout.TotalSeconds:0.###} s");
        var error = _done.Task.Result;
#pragma warning restore VSTHRD002
        for (var i = 0; i < _replies.Count; i++)
        {
            var (handler, database, start, length) = _commands[i];
            handler(new RecordKey(database, _bytes.WrittenSpan.Slice(start, length)), _replies[i]);
        }
        if (error is not null)
            throw new NoConnectionException(error.Message);
        _bytes.ResetWrittenCount();
        _commands.Clear();
        _replies.Clear();
    }

    /// <inheritdoc/>
    public override void Write(IBufferWriter<byte> output) => output.Write(_bytes.WrittenSpan);

    /// <inheritdoc/>
    public override bool Take(Reply reply)
    {
        _replies.Add(reply);
        return _replies.Count == _commands.Count && _done.TrySetResult(null);
    }

    /// <inheritdoc/>
    public override void Fail(Exception error) => _done.TrySetResult(error);
}
