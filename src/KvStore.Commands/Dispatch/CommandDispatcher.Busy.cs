using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Messages;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Dispatch;

/// <content>
/// Answers BUSY during a long script. A batch that has begun waits instead: BUSY says that a command did not run, and
/// it may have run on another node.
/// </content>
public sealed partial class CommandDispatcher
{
    private readonly LongScripts _longScripts = parts.LongScripts;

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
        var isNewOrLoggingIn = (batch.Next == 0 && session.Waiting is null) || session.Waiting is IOutsideWork;
        if (!isNewOrLoggingIn || session.Closing || session.Routes is { HasReplies: true })
            return BatchStatus.Suspended;
        if (session.User == User.Anonymous)
            _views.Users.Admit(session);
        var context = _executor.ContextFor(session, batch.Reply);
        _blocking = _longScripts.Own;
        try
        {
            return Run(batch, ref context);
        }
        finally
        {
            _blocking = null;
        }
    }

    private Verdict DecideWhileBusy(CommandSpec spec, ref CommandContext context, ref readonly NodeState state)
    {
        // WATCH reads keys. A follower is free to obey an operator.
        var isAllowed = spec.Has(CommandFlags.Admin)
            ? !IsInScript
            : spec.Has(CommandFlags.AllowBusy) && !spec.Has(CommandFlags.Watches);
        var needsLogin = context.Session.User == User.Anonymous && !spec.Has(CommandFlags.NoAuth);
        if (!isAllowed && !needsLogin)
            return Verdict.Refuse(LongScripts.BusyError(_blocking!), spec.Role);
        var verdict = _admission.Decide(spec, ref context, in state);
        if (verdict.Kind != VerdictKind.Run || !IsInScript)
            return verdict;
        // Not through the executor, whose observers are in the middle of the script.
        spec.Method(ref context);
        return Verdict.Answered;
    }
}
