using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Commands.Views;
using KvStore.Core.Flow;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Views;

namespace KvStore.Serving.Families.Server;

/// <summary><c>SHUTDOWN [NOSAVE | SAVE] [NOW] [FORCE] [ABORT]</c>: stops this node as SIGTERM does.</summary>
internal static class ShutdownCommand
{
    [Flags]
    private enum Options
    {
        None = 0,
        Save = 1,
        NoSave = 2,
        Now = 4,
        Force = 8,
        Abort = 16,
        Unknown = 32,
    }

    public static void Shutdown(ref CommandContext context)
    {
        if (context.Session.Continuation is StopWait wait)
        {
            CloseAfter(wait, ref context);
            return;
        }
        var options = Options.None;
        for (var i = 1; i < context.Count; i++)
            options |= OptionAt(in context, i);
        if (RefusalOf(options, in context) is { } refusal)
        {
            context.Reply.Error(refusal);
            return;
        }
        // A node that loads has nothing to save yet.
        if ((options & (Options.Save | Options.Force)) == Options.Save && !context.Server.Loading
            && context.Snapshots.Rdb is { } rdb)
        {
            context.Suspend(new StopWait(context.Server, rdb, rdb.FailedShutdowns));
            rdb.Changes = context.Replica.Status.Changes;
            rdb.RequestShutdown(context.Server.RequestShutdown!);
            return;
        }
        if ((options & (Options.Save | Options.NoSave)) != Options.None)
            context.Snapshots.Rdb?.SavesAtStop = options.HasFlag(Options.Save);
        context.Server.RequestShutdown!();
        // A script may copy the RDB file as soon as the connection closes.
        var maySave = context.Snapshots.Rdb is not null && !options.HasFlag(Options.NoSave);
        CloseAfter(maySave ? new(context.Server) : null, ref context);
    }

    private static void CloseAfter(StopWait? wait, ref CommandContext context)
    {
        if (wait is { IsOver: false })
        {
            context.Suspend(wait);
            return;
        }
        if (wait is { HasFailed: true })
        {
            context.Reply.Error("ERR Errors trying to SHUTDOWN. Check logs."u8);
            return;
        }
        // Redis's clients take any reply for a failure, and a closed connection for success.
        if (context.Reply.Format == ReplyFormat.Text)
            context.Reply.Ok();
        context.Session.Closing = true;
    }

    private static string? RefusalOf(Options options, ref readonly CommandContext context)
    {
        if (options == Options.Abort)
            return "ERR No shutdown in progress.";
        if ((options & (Options.Unknown | Options.Abort)) != Options.None
            || options.HasFlag(Options.Save | Options.NoSave))
            return "ERR syntax error";
        if (context.Server.RequestShutdown is null)
            return "ERR this node is embedded in an application that does not allow SHUTDOWN";
        var persistence = context.Snapshots.Persistence;
        var canSave = persistence is { HasLog: true, LogFailure: null };
        return options.HasFlag(Options.Save) && !options.HasFlag(Options.Force) && !canSave
            ? "ERR this node has no working log, so it cannot save; use NOSAVE or FORCE to stop it anyway"
            : null;
    }

    private static Options OptionAt(ref readonly CommandContext context, int index) =>
        context.Is(index, "SAVE"u8) ? Options.Save
            : context.Is(index, "NOSAVE"u8) ? Options.NoSave
            : context.Is(index, "NOW"u8) ? Options.Now
            : context.Is(index, "FORCE"u8) ? Options.Force
            : context.Is(index, "ABORT"u8) ? Options.Abort
            : Options.Unknown;

    /// <summary>The last save is over when the gateway stops.</summary>
    private sealed record StopWait(IServerInfo Server, IRdbSaves? Rdb = null, long FailedBefore = 0) : IContinuation
    {
        public bool HasFailed => Rdb?.FailedShutdowns > FailedBefore;

        public bool IsOver => Server.Stopping || HasFailed;

        public Wait NextChange(Signals signals) => signals.Tick.Next;
    }
}
