using KvStore.Commands.Execution.Slices;

namespace KvStore.Serving.Sessions;

/// <summary>
/// The state of a connection whose commands are numbered, so that its client can resume. A remote session has one too.
/// The head of NumberedCommands.cs has the protocol.
/// </summary>
/// <param name="owner">The connection.</param>
/// <param name="session">The resumable session.</param>
/// <param name="ticket">Names its binding at the leader; 0 if it has none.</param>
/// <param name="binding">That binding, if it is on this node.</param>
/// <param name="firstToRun">The first command that has not run.</param>
internal sealed class Numbering(ClientSession owner, UInt128 session, ulong ticket, Binding? binding, long firstToRun)
    : IReceiptWriter
{
    public UInt128 Session => session;

    public ulong Ticket => ticket;

    public Binding? Binding => binding;

    public IReceiptWriter? Receipts => binding is null ? null : this;

    public ReplyJournal Journal { get; } = binding?.Journal ?? new(firstToRun);

    /// <summary>The number of the current command.</summary>
    public long Number { get; set; }

    /// <summary>The client has the replies to the commands before this one.</summary>
    public long Acknowledged { get; private set; }

    /// <summary>The commands that the client has sent before; null once they are answered.</summary>
    public Replay? Replay { get; set; }

    /// <summary>True once a leader has said that it does not have the binding.</summary>
    public bool IsUnbound { get; set; }

    /// <summary>True if commands may have run on another node whose replies will not come.</summary>
    public bool HasLostRequest { get; set; }

    /// <summary>True if the last EXEC has had a command whose reply may be a secret.</summary>
    public bool HasSecretTransaction { get; set; }

    public void Acknowledge(long number)
    {
        Acknowledged = Math.Max(Acknowledged, Math.Min(number, Number));
        if (binding is null)
            Journal.DropBefore(Acknowledged);
        else
            binding.Acknowledge(Acknowledged);
    }

    /// <summary>The leader's journal has the current command, and all before it.</summary>
    public void OnJournaledElsewhere()
    {
        if (binding is null && Number >= Journal.End)
            Journal.DropBefore(Number + 1);
    }

    void IReceiptWriter.BeginRun() => binding!.BeginRun(this);

    // The dispatcher tells the binding, once the reply is in the journal.
    void IReceiptWriter.EndCommand()
    {
    }

    // A sliced removal writes between the runs.
    void IReceiptWriter.EndRun() => binding!.EndRun(isInCommand: owner.Continuation is Removal);

    void IReceiptWriter.EndServing(ReadOnlySpan<byte> reply)
    {
        if (!reply.IsEmpty)
        {
            Journal.Add(Number, KeptAs.Reply, reply);
            binding!.EndCommand(Number);
        }
        binding!.EndRun(isInCommand: false);
    }
}
