using KvStore.Commands.Execution.Slices;
using KvStore.Core.Binary;
using KvStore.Core.Replication.MutationStreams;
using KvStore.Core.Replication.Writes;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Forwarding.Callee;

/// <summary>
/// Writes the <see cref="Receipts"/> of a session's requests at level leader: one for each run or message in which a
/// request has written.
/// </summary>
internal sealed class ReceiptWriter(RemoteSession session, ReceiptStream stream, ByteWriter buffer)
    : IReceiptWriter, IRunningRequest
{
    // The size of the replies to the commands that have ended, and of those that are in receipts.
    private long _endedBytes;
    private long _keptBytes;

    // The replica's last mutation when the current command began.
    private long _commandStart;
    private bool _owesReplies;

    /// <summary>The session has a new request.</summary>
    public void Reset() => (_endedBytes, _keptBytes, _owesReplies) = (0, 0, false);

    public void BeginRun()
    {
        stream.Begin(this);
        _commandStart = stream.Last;
    }

    public void EndCommand()
    {
        var hasWritten = stream.Last != _commandStart;
        // The earlier commands keep their replies.
        if (session.ReplyBytes > Receipts.MaxReplyBytes && _endedBytes <= Receipts.MaxReplyBytes)
            WriteReplies();
        _owesReplies |= hasWritten;
        (_endedBytes, _commandStart) = (session.ReplyBytes, stream.Last);
        stream.EndCommand();
    }

    public void EndRun()
    {
        // A command that waits has written nothing that it would not write again, such as an eviction.
        _owesReplies |= stream.Last != _commandStart && session.ReplyBytes > _endedBytes;
        _endedBytes = session.ReplyBytes;
        WriteReplies();
        // A sliced removal writes between the runs.
        if (session.Session.Continuation is Removal)
            WriteDoubt();
        stream.End();
    }

    public void EndServing(ReadOnlySpan<byte> reply)
    {
        if (stream.Last != _commandStart && !reply.IsEmpty)
            Write(reply.Length <= Receipts.MaxReplyBytes ? ReceiptFlags.HasReplies : ReceiptFlags.None, reply);
        stream.End();
    }

    void IRunningRequest.OnMessageEnding()
    {
        var isInCommand = stream.Last != _commandStart;
        WriteReplies();
        if (isInCommand)
            WriteDoubt();
        _commandStart = stream.Last;
    }

    void IRunningRequest.OnCommandSplit() => WriteDoubt();

    private void WriteReplies()
    {
        if (!_owesReplies || _endedBytes == _keptBytes)
            return;
        if (_endedBytes > Receipts.MaxReplyBytes)
        {
            Write(ReceiptFlags.None, []);
        }
        else
        {
            Write(ReceiptFlags.HasReplies, session.Replies()[(int)_keptBytes..(int)_endedBytes]);
            _keptBytes = _endedBytes;
        }
        _owesReplies = false;
    }

    // The current command has begun to write, and its reply is yet to come.
    private void WriteDoubt()
    {
        Write(ReceiptFlags.None, []);
        _owesReplies = true;
    }

    private void Write(ReceiptFlags flags, ReadOnlySpan<byte> replies)
    {
        buffer.CutTo(0);
        if (_keptBytes > 0)
            flags |= ReceiptFlags.Continues;
        Receipts.Write(buffer, session.Request!.Value, flags, replies);
        stream.Add(buffer.Bytes);
    }
}
