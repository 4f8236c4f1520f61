using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Messages;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Dispatch;

/// <content>
/// Answers BUSY during a long script. A batch that has begun waits instead: BUSY says that a command did not run, and
/// it may have run on another node.
/// </content>
public sealed partial class CommandDispatcher
{
    private readonly LongScripts _longScripts;
    private readonly RunningTransaction _running;

    // The script for which the current batch is refused.
    private LongScript? _blocking;

    private bool IsInScript => _longScripts.Own is not null;

    /// <summary>
    /// Runs a batch from within this node's long script, whose writes nobody may see yet. If the result is
    /// <see cref="BatchStatus.Suspended"/>, the batch must be run in the usual way after the script.
    /// </summary>
    public BatchStatus RunInScript(CommandBatch batch, ClientSession session)
    {
        ArgumentNullException.ThrowIfNull(batch);
        ArgumentNullException.ThrowIfNull(session);
        if (session.Closing || session.Wait is not null || session.Routes is { HasReplies: true })
            return BatchStatus.Suspended;
        if (session.User == User.Anonymous)
            _views.Users.Admit(session);
        if (!TryBegin(batch, session) && !IsLoggingIn(batch, session))
            return BatchStatus.Suspended;
        _blocking = _longScripts.Own;
        var excess = _running.Excess;
        try
        {
            return RunAndRecover(batch, session);
        }
        finally
        {
            _blocking = null;
            // Another client's failure must not roll the script back.
            _running.ForgetExcess();
            if (excess is not null)
                _running.Exceed(excess);
        }
    }

    // Other outside work, such as that of ACL SAVE, has already had its effect.
    private static bool IsLoggingIn(CommandBatch batch, ClientSession session)
    {
        if (session.Continuation is not IOutsideWork)
            return false;
        return batch[batch.Next].Command is CommandSpec spec && spec.Has(CommandFlags.NoAuth);
    }

    private bool IsAllowedWhileBusy(CommandSpec spec)
    {
        // A follower is free to obey an operator.
        if (spec.Has(CommandFlags.Admin))
            return !IsInScript;
        // WATCH reads keys.
        return spec.Has(CommandFlags.AllowBusy) && !spec.Has(CommandFlags.Watches);
    }

    private Verdict DecideWhileBusy(
        CommandSpec spec, CommandBatch batch, ref CommandContext context, ref readonly NodeState state)
    {
        var isAllowed = IsAllowedWhileBusy(spec);
        var needsLogin = context.Session.User == User.Anonymous && !spec.Has(CommandFlags.NoAuth);
        if (!isAllowed && !needsLogin)
        {
            // The client may already have sent the transaction, which must not commit unguarded.
            if (spec.Has(CommandFlags.Watches))
                context.Session.LoseWatch();
            return Verdict.Refuse(LongScripts.BusyError(_blocking!), spec.Role);
        }
        var checks = _admission.ChecksFor(spec, in context, in state);
        var verdict = _admission.Decide(checks, batch, ref context, in state);
        if (verdict.Kind != VerdictKind.Run || !IsInScript)
            return verdict;
        // Not through the executor, whose observers are in the middle of the script.
        spec.Method(ref context);
        return Verdict.Answered;
    }
}
