using KvStore.Commands.Execution;

namespace KvStore.Commands.Forwarding;

/// <summary>Returns the reply to the next command of a transaction that another node has run.</summary>
internal delegate ReadOnlySpan<byte> NextReply();

/// <summary>Answers an EXEC that another node has run, and runs its commands that concern the gateway.</summary>
internal sealed class TransactionRelay(CommandExecutor executor)
{
    private readonly ForwardedReads _reads = new(executor.Tracking);

    /// <summary>Ends the connection's transaction, and writes its replies.</summary>
    /// <param name="hasRun">Whether the other node has run a command.</param>
    /// <param name="nextReply">Its replies.</param>
    /// <param name="context">EXEC.</param>
    public void Relay(Func<CommandSpec, bool> hasRun, NextReply nextReply, ref CommandContext context)
    {
        var (session, reply) = (context.Session, context.Reply);
        var transaction = session.Transaction!;
        executor.Discard(session);
        reply.Array(transaction.Count);
        var hasTrackingChanged = false;
        foreach (ref readonly var command in transaction.Commands)
        {
            var spec = (CommandSpec)command.Command;
            reply.SwitchTo(session.Format);
            var isRemote = hasRun(spec);
            var remote = isRemote ? nextReply() : default;
            hasTrackingChanged |= spec.Name is "client|tracking" or "client|caching";
            if (hasTrackingChanged)
                _reads.Invalidate(session, spec, transaction.ArgumentsOf(command));
            // SELECT runs on both nodes.
            if (isRemote && spec.Name != "select")
            {
                executor.RelayNested(remote, ref context);
                executor.NoteRelayed(spec, transaction.ArgumentsOf(command), session, reply);
            }
            else
            {
                executor.CallInTransaction(spec, transaction.ArgumentsOf(command), reply, session);
            }
        }
        context.Select(session.Database);
        session.UpdateLevels();
    }
}
