using System.Runtime.InteropServices;
using KvStore.Commands.Execution;
using KvStore.Core.Flow;
using KvStore.Core.Replication;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Forwarding.Caller;

// The caller looks ahead over the simple commands of a pipeline, and sends one request to each group. PipelinePlan has
// the rules for their order.
//
// Transactions of simple commands and scripts share that request, and so one round and one receipt. If the request
// begins with EXEC, the caller has queued that transaction. Later ones travel as the client sent them, and the callee
// queues them. The caller uses a transaction's replies only if that of EXEC is among them, so a transaction is handed
// back as a whole. If the request fails, each EXEC gets the error. So a transaction that is too long for an entry also
// fails the others in its request, and none is applied.
//
// The caller stops looking ahead at a transaction that:
// * is guarded by WATCH, or does not end with EXEC in this batch,
// * has a command that is unknown, has the wrong arity, or is denied to the user,
// * has a blocking command, a scan, or a command without keys other than a script or PUBLISH, such as SELECT, or
// * would be in flight together with a request to another group.

/// <summary>
/// Sends a command together with those that its <see cref="PipelinePlan"/> adds, in one request for each group. In
/// this node's group, only the commands up to the last write that needs the leader go there. The dispatcher runs the
/// rest.
/// </summary>
internal sealed class PipelineSender(Replica replica, PipelinePlan plan, Targets targets, RequestWriter writer)
{
    private long LightBytes => replica.Window.Credit.LightBytes;

    /// <summary>Sends the current simple command or EXEC, and later ones.</summary>
    /// <returns>Null if the target has no node. Otherwise the command waits: for its reply, or for credit.</returns>
    public Verdict? Send(CommandBatch batch, string group, Target target, ref CommandContext context)
    {
        var client = targets.RoutesOf(context.Session);
        plan.Make(batch, group, target, in context);

        var items = ItemsToSend(plan[0], hasQueued: context.Session.Transaction is not null);
        if (SessionFor(plan[0], items, client) is not { } handle)
            return null;
        if (CreditToAwait(batch, handle, items) is > 0 and var bytes)
            return context.Await(new Claim(handle.Link.Credit).Ask(bytes));
        Write(batch, handle, items, in context);

        for (var i = 1; i < plan.Count; i++)
            TrySendAhead(batch, plan[i], client, in context);
        context.Suspend(client);
        return Verdict.Wait;
    }

    private static bool HasScript(CommandBatch batch, List<int> items, Transaction? queued)
    {
        if (items.Exists(at => batch.SpecAt(at)!.IsScript))
            return true;
        if (queued is null)
            return false;
        foreach (ref readonly var command in queued.Commands)
        {
            if (command.Command is CommandSpec { IsScript: true })
                return true;
        }
        return false;
    }

    // The commands of a share that is not sent are admitted when their turn comes.
    private void TrySendAhead(
        CommandBatch batch, PipelineShare share, ClientRoutes client, ref readonly CommandContext context)
    {
        var items = ItemsToSend(share, hasQueued: false);
        if (SessionFor(share, items, client) is not { } handle)
            return;
        if (CreditToAwait(batch, handle, items) == 0)
            Write(batch, handle, items, in context);
    }

    private ReadOnlySpan<int> ItemsToSend(PipelineShare share, bool hasQueued)
    {
        var count = share.Group == replica.Groups.Name ? share.ForLeader : share.Items.Count;
        if (hasQueued)
            count = Math.Max(count, 1);
        return CollectionsMarshal.AsSpan(share.Items)[..count];
    }

    private SessionHandle? SessionFor(PipelineShare share, ReadOnlySpan<int> items, ClientRoutes client) =>
        items.IsEmpty ? null : targets.SessionAt(share.Group, share.Target, client);

    // The bytes for which a request must wait at its link's credit; 0 if it may go now.
    private long CreditToAwait(CommandBatch batch, SessionHandle handle, ReadOnlySpan<int> items)
    {
        var (credit, session) = (handle.Link.Credit, handle.Client.Session);
        if (!credit.IsShort)
            return 0;
        if (session.Command.Turn == credit)
            return 0;
        return CostOf(batch, items, session);
    }

    // The bytes that a request takes of its link's credit.
    private long CostOf(CommandBatch batch, ReadOnlySpan<int> items, ClientSession session)
    {
        // It has already waited for room for its replies.
        if (batch.Output.Claim is ReplyClaim { ExpectsLong: true })
            return 0;
        var bytes = session.QueuedBytes;
        foreach (var at in items)
            bytes += batch.SizeOf(at);
        return bytes > LightBytes ? bytes : 0;
    }

    private void Write(
        CommandBatch batch, SessionHandle handle, ReadOnlySpan<int> items, ref readonly CommandContext context)
    {
        var session = context.Session;
        handle.Client.Ask(handle);
        handle.Items.AddRange(items);
        handle.HasScript = session.Tracking is not null && HasScript(batch, handle.Items, session.Transaction);
        writer.Begin(handle, in context);
        if (session.Transaction is { } queued)
        {
            writer.Add(context.Spec, queued, isFollowed: items.Length > 1);
            AddCommands(batch, items[1..]);
        }
        else
        {
            AddCommands(batch, items);
        }

        if (writer.Length > LightBytes)
            Charge(handle, CostOf(batch, items, session));
        writer.End();
    }

    private static void Charge(SessionHandle handle, long bytes)
    {
        if (bytes == 0)
            return;
        handle.Charge = (handle.Link.Credit, bytes);
        handle.Link.Credit.Add(bytes);
    }

    private void AddCommands(CommandBatch batch, ReadOnlySpan<int> items)
    {
        for (var i = 0; i < items.Length; i++)
        {
            var at = items[i];
            var spec = batch.SpecAt(at)!;
            if (spec.Role == TransactionRole.Begins && PipelinedTransaction.At(batch, at) is { } transaction)
            {
                writer.Add(batch, transaction);
                i += transaction.Acknowledgements;
            }
            else
            {
                writer.Add(spec, batch.ArgumentsOf(in batch[at]));
            }
        }
    }
}
