using KvStore.Commands.Sessions;
using KvStore.Node.Clients;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Blocking;
using KvStore.Serving.Sessions;

namespace KvStore.Node.Gateway;

/// <summary>
/// The message in which a connection's commands go to the store. The actor may stop while the store has it, so the
/// client is counted out by whichever of the two releases it last.
/// </summary>
internal sealed class ConnectionBatch(ClientSession session, ConnectionInbox connection, GatewayEnvironment gateway)
    : ClientBatch(gateway.Limits)
{
    // The actor until it stops, and the store while it has the batch.
    private int _holders = 1;

    /// <inheritdoc/>
    public override ClientSession Session => session;

    /// <summary>True if other clients cannot go on without memory such as that of its replies.</summary>
    public bool HoldsNeededMemory =>
        Commands.Output.Claim is ReplyClaim { Bytes: > 0 } && gateway.Clients.Memory.NeedsRepliesBack;

    /// <summary>Counts its replies in the node's budget, until the last <see cref="Release"/>.</summary>
    public void JoinBudget() => Commands.Output.Claim = new ReplyClaim(gateway.Clients.Memory, Commands, session);

    /// <summary>Sends the batch to the store, after any work that its next command has left to be done.</summary>
    public void Submit()
    {
        Interlocked.Increment(ref _holders);
        if (session.Continuation is IOutsideWork { IsOver: false } work)
            _ = SubmitAfterAsync(work);
        else
            Send();
    }

    /// <inheritdoc/>
    public override void OnExecuted(BatchStatus status) => Return(Executed.With(status));

    /// <inheritdoc/>
    public override void OnSuspended()
    {
        if (session.Continuation is BlockedClient)
            connection.Tell(CommandBlocked.Instance);
    }

    /// <summary>Gives up one hold; true if that was the last.</summary>
    public bool Release()
    {
        if (Interlocked.Decrement(ref _holders) > 0)
            return false;
        (Commands.Output.Claim as ReplyClaim)?.Release();
        session.Pushes?.Discard();
        gateway.Clients.Leave(session.Id);
        if (session.IsRemembered)
            gateway.Store.Tell(new ClientGone(session), ActorRefs.NoSender);
        return true;
    }

    private void Send()
    {
        if (!gateway.Clients.Busy.TryAdd(this))
            gateway.Store.Tell(this, ActorRefs.NoSender);
    }

    private void Return(object outcome)
    {
        if (!Release())
            connection.Tell(outcome);
    }

    private async Task SubmitAfterAsync(IOutsideWork work)
    {
        try
        {
            await OutsideWork.DoAsync(work, gateway.Time);
            Send();
        }
        catch (Exception error)
        {
            Return(new Status.Failure(error));
        }
    }
}
