using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Protocol.Resp;

namespace KvStore.Node.Clients;

/// <summary>
/// Everything that one client had sent when its connection was last read: the message by which commands reach the
/// store. A connection has one and uses it again, so a read costs no allocation. It has one owner at
/// a time: the connection until it Tells it, the store until <see cref="OnExecuted"/>.
/// </summary>
public abstract class ClientBatch(CommandBatch commands) : INoSerializationVerificationNeeded
{
    /// <summary>Creates an empty batch.</summary>
    protected ClientBatch(RequestLimits limits)
        : this(new CommandBatch(limits))
    {
    }

    /// <summary>The commands, and the replies.</summary>
    public CommandBatch Commands { get; } = commands;

    /// <summary>The connection that they came from.</summary>
    public abstract ClientSession Session { get; }

    /// <summary>True if its client is connected to another node.</summary>
    internal virtual bool IsForwarded => false;

    /// <summary>The bytes that its last run wrote or published. Used on the store's turn.</summary>
    internal long WrittenBytes { get; set; }

    /// <summary>True once one of its runs has published a message. Used on the store's turn.</summary>
    internal bool HasPublished { get; private set; }

    /// <summary>True from its wait for the message window until it runs, or two windows could starve it.</summary>
    internal bool HasTurnToPublish { get; set; }

    /// <summary>Why the store keeps the batch; null while it does not. Written and read on the store's turn.</summary>
    internal HoldReason? HeldFor
    {
        get;
        set
        {
            if (field == HoldReason.WriteWindow || value == HoldReason.WriteWindow)
                Session.SlowedBy = value is null ? SlowReason.None : SlowReason.Writes;
            field = value;
        }
    }

    /// <summary>
    /// True when the command that the batch was suspended at has what it waits for, or the connection was killed and is
    /// to have its batch back. Asked on the store's turn.
    /// </summary>
    internal virtual bool MayResume => Session.Closing || Session.Waiting is not { IsOver: false };

    /// <summary>Called on the store's turn when it gives the batch back. Must not block.</summary>
    /// <param name="status">Where the run ended.</param>
    public abstract void OnExecuted(BatchStatus status);

    /// <summary>Called on the store's turn when it keeps the batch because a command waits. Must not block.</summary>
    public virtual void OnSuspended()
    {
    }

    /// <summary>Notes the messages of the run that has just ended.</summary>
    internal void OnPublished(long bytes) =>
        (WrittenBytes, HasPublished, HasTurnToPublish) = (WrittenBytes + bytes, HasPublished || bytes > 0, false);
}
