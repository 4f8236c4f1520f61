using KvStore.Commands.Execution.Slices;

namespace KvStore.Serving.Sessions;

/// <summary>
/// The state of a connection whose commands are numbered, so that its client can resume. A remote session has one too.
/// The head of NumberedCommands.cs has the protocol.
/// </summary>
/// <param name="owner">The connection.</param>
/// <param name="session">The resumable session.</param>
/// <param name="binding">Its binding on this node; null for none.</param>
internal sealed class Numbering(ClientSession owner, UInt128 session, Binding? binding) : IReceiptWriter
{
    public UInt128 Session => session;

    public Binding? Binding => binding;

    public IReceiptWriter? Receipts => binding is null ? null : this;

    /// <summary>Null for a remote session.</summary>
    public BoundGroups? Groups { get; init; }

    /// <summary>The number of the current command.</summary>
    public long Number { get; set; }

    /// <summary>The number of the first command of its client's batch.</summary>
    public long BatchStart { get; set; }

    /// <summary>For a remote session: the place of each command of its request in that batch.</summary>
    public List<int> Places { get; } = [];

    /// <summary>For a remote session that runs a part of a command: what precedes its reply in the journal.</summary>
    public ReadOnlyMemory<byte> PartLabel { get; set; }

    /// <summary>Of the current command.</summary>
    public ReplyPlace ReplyPlace { get; set; }

    /// <summary>The client has the replies to the commands before this one.</summary>
    public long Acknowledged { get; private set; }

    /// <summary>The commands that the client has sent before; null once they are answered.</summary>
    public Replay? Replay { get; set; }

    /// <summary>For how long the current command has waited on earlier connections.</summary>
    public long WaitedMs { get; set; }

    /// <summary>True once a leader has said that it does not have the binding.</summary>
    public bool IsUnbound { get; set; }

    /// <summary>True if commands may have run on another node whose replies will not come.</summary>
    public bool HasLostRequest { get; set; }

    /// <summary>True if the last EXEC has had a command whose reply may be a secret.</summary>
    public bool HasSecretTransaction { get; set; }

    /// <summary>False if the current command needs no further entry.</summary>
    public bool NeedsEntry => ReplyPlace != ReplyPlace.Leader || Groups is { AreSeveral: true };

    /// <summary>Notes the place of the current command in its batch.</summary>
    public void PointAt(int at)
    {
        if (Groups is not null)
            BatchStart = Number - at;
        else if (at < Places.Count)
            Number = BatchStart + Places[at];
    }

    public void Acknowledge(long number)
    {
        Acknowledged = Math.Max(Acknowledged, Math.Min(number, Number));
        binding?.Acknowledge(Acknowledged);
        Groups?.Acknowledge(Acknowledged);
    }

    /// <summary>Journals the current command.</summary>
    public void Keep(KeptAs kind, ReadOnlySpan<byte> bytes = default)
    {
        if (Groups is not null)
            Groups.Keep(ReplyPlace, Number, kind, bytes);
        else if (PartLabel.IsEmpty || kind != KeptAs.Reply)
            binding?.Journal.Add(Number, kind, bytes);
        else
            binding?.Journal.Add(Number, KeptAs.Part, [.. PartLabel.Span, .. bytes]);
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
            binding!.Journal.Add(Number, KeptAs.Reply, reply);
            binding.EndCommand(Number);
            ReplyPlace = ReplyPlace.Leader;
        }
        binding!.EndRun(isInCommand: false);
    }
}
