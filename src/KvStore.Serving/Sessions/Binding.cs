using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.MutationStreams;
using KvStore.Core.Replication.Writes;

namespace KvStore.Serving.Sessions;

/// <summary>
/// One connection's exclusive right to write for a resumable session, at one leader and in one term. It puts the
/// session's replies into receipts, each in the message that has the command's writes.
/// </summary>
/// <param name="session">The session.</param>
/// <param name="first">The first command that has not run.</param>
/// <param name="stream">The leader's mutations.</param>
internal sealed class Binding(UInt128 session, long first, ReceiptStream stream) : IRunningRequest
{
    /// <summary>A long pipeline's replies go into several receipts.</summary>
    private const int ReceiptBytes = 64 * 1024;

    private long _acknowledged;

    // The numbers after the last command that has written, and after the last that a receipt covers.
    private long _writtenEnd;
    private long _coveredEnd = first;

    // The running command, and the last mutation when it began.
    private Numbering? _running;
    private long _commandStart;

    public UInt128 Session => session;

    /// <summary>Tells it from the session's other bindings.</summary>
    public ulong Ticket { get; set; }

    public ReplyJournal Journal { get; } = new(first);

    public bool IsOver { get; set; }

    /// <summary>False if it has written no receipt since this was last reset.</summary>
    public bool HasReceipt { get; set; }

    /// <summary>True if the running command has written.</summary>
    public bool HasWritten => _running is not null && stream.Last != _commandStart;

    public void Acknowledge(long number)
    {
        _acknowledged = Math.Max(_acknowledged, number);
        Journal.DropBefore(_acknowledged);
    }

    /// <summary>Writes a receipt without replies, and returns its clock.</summary>
    public ulong Announce() => Write(Math.Max(_coveredEnd, Journal.First), count: 0, []);

    /// <summary>Commands of a connection begin to run. <see cref="EndRun"/> must follow before any others do.</summary>
    public void BeginRun(Numbering numbering)
    {
        stream.Begin(this);
        (_running, _commandStart) = (numbering, stream.Last);
    }

    /// <summary>A command has its entry in the journal.</summary>
    public void EndCommand(long number)
    {
        if (_running is null)
            return;
        // One that ran in slices has written before.
        if (HasWritten || number < _coveredEnd)
            _writtenEnd = number + 1;
        if (Journal.Entries.Length >= ReceiptBytes)
            WriteReplies();
        _commandStart = stream.Last;
        stream.EndCommand();
    }

    /// <summary>Ends a run.</summary>
    /// <param name="isInCommand">True if a command goes on writing before the next run.</param>
    public void EndRun(bool isInCommand)
    {
        if (isInCommand)
            WriteLoss();
        else
            WriteReplies();
        _running = null;
        stream.End();
    }

    void IRunningRequest.OnMessageEnding()
    {
        if (HasWritten)
            WriteLoss();
        else
            WriteReplies();
        _commandStart = stream.Last;
    }

    void IRunningRequest.OnCommandSplit() => WriteLoss();

    // The reads after the last write may run again, so they wait for the next.
    private void WriteReplies()
    {
        if (_writtenEnd <= Journal.First && _writtenEnd <= _coveredEnd)
            return;
        var end = Math.Clamp(_writtenEnd, Journal.First, Journal.End);
        Write(Journal.First, (int)(end - Journal.First), Journal.Before(end));
        Journal.DropBefore(end);
    }

    // The running command has begun to write, and its reply is yet to come.
    private void WriteLoss()
    {
        _writtenEnd = Journal.End;
        WriteReplies();
        Write(_running!.Number + 1, count: 0, []);
    }

    private ulong Write(long number, int count, ReadOnlySpan<byte> entries)
    {
        (_coveredEnd, HasReceipt) = (Math.Max(_coveredEnd, number + count), true);
        return stream.Add(new SessionReceipt(session, _acknowledged, number, count), entries);
    }
}
