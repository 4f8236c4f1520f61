using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.MutationStreams;
using KvStore.Core.Replication.Writes;

namespace KvStore.Serving.Sessions;

/// <summary>
/// One connection's exclusive right to write for a resumable session, at one leader and in one term. It puts the
/// session's replies into receipts, each in the message that has the command's writes.
/// </summary>
/// <param name="session">The session.</param>
/// <param name="members">Its <see cref="SessionMembers"/>.</param>
/// <param name="kept">Its earlier receipts; null for none.</param>
/// <param name="stream">The leader's mutations.</param>
internal sealed class Binding(UInt128 session, byte[] members, KeptSession? kept, ReceiptStream stream)
    : IRunningRequest
{
    /// <summary>A long pipeline's replies go into several receipts.</summary>
    private const int ReceiptBytes = 64 * 1024;

    private long _acknowledged;

    // Of the last receipt.
    private long _serial = kept?.Serial ?? 0;
    private long _end = kept?.End ?? 0;

    // The journal up to the last command that has written.
    private (int Bytes, long End) _written;

    // The running command, the last mutation when it began, and the last command that has written before its end.
    private Numbering? _running;
    private long _commandStart;
    private long _inDoubt = -1;

    public UInt128 Session => session;

    /// <summary>Tells it from the session's other bindings.</summary>
    public ulong Ticket { get; set; }

    public ReplyJournal Journal { get; } = new();

    public bool IsOver { get; set; }

    /// <summary>False if it has written no receipt since this was last reset.</summary>
    public bool HasReceipt { get; set; }

    /// <summary>True if the running command has written.</summary>
    public bool HasWritten => _running is not null && stream.Last != _commandStart;

    public void Acknowledge(long number)
    {
        _acknowledged = Math.Max(_acknowledged, number);
        if (_running is null)
            Journal.DropBefore(_acknowledged);
    }

    /// <summary>Writes a receipt without replies, and returns its clock.</summary>
    public ulong Announce() => Write(_end, []);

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
        if (HasWritten || number == _inDoubt)
            _written = (Journal.Entries.Length, Journal.End);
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
        if (_written is not ( > 0 and var bytes, var end))
            return;
        (_written, _serial) = (default, _serial + 1);
        // The next binding has the serials. Only expiry writes under this one, or a removal that is known as lost.
        if (!IsOver)
            Write(Math.Max(_end, end), Journal.Entries[..bytes]);
        Journal.DropFirst(bytes);
    }

    // The running command has begun to write, and its reply is yet to come.
    private void WriteLoss()
    {
        Journal.Add(_inDoubt = _running!.Number, KeptAs.Lost);
        _written = (Journal.Entries.Length, Journal.End);
        WriteReplies();
    }

    private ulong Write(long end, ReadOnlySpan<byte> entries)
    {
        var receipt = new SessionReceipt(session, _acknowledged, _serial, Before: _end, end);
        (_end, HasReceipt) = (end, true);
        return stream.Add(receipt, members, entries);
    }
}
