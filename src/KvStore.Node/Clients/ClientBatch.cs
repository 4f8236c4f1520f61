using KvStore.Core.Replication.Consensus;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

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

    /// <summary>True if its client's node is a peer that passes the replies on only once it has the writes.</summary>
    internal virtual bool IsCopiedByCaller => false;

    /// <summary>True if it was suspended with replies that needed a copy. Used on the store's turn.</summary>
    internal bool OwesCopy { get; set; }

    /// <summary>The uncommitted writes that it had shown when it was suspended. Used on the store's turn.</summary>
    internal StreamMark? OwedCommit { get; set; }

    /// <summary>Has the store go on with it after a wait. Used on the store's turn.</summary>
    internal Action? Resume { get; set; }

    /// <summary>Called on the store's turn when it gives the batch back. Must not block.</summary>
    /// <param name="status">Where the run ended.</param>
    public abstract void OnExecuted(BatchStatus status);

    /// <summary>Called on the store's turn when it keeps the batch because a command waits. Must not block.</summary>
    public virtual void OnSuspended()
    {
    }
}
