using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Views;

namespace KvStore.Serving.Families.Scripts;

/// <summary>EVAL, EVALSHA, FCALL and their read-only forms.</summary>
internal static class EvalCommands
{
    private const int FirstKey = 3;

    public static void Eval(ref CommandContext context) => Eval(ref context, isReadOnly: false);

    public static void EvalReadOnly(ref CommandContext context) => Eval(ref context, isReadOnly: true);

    public static void EvalSha(ref CommandContext context) => EvalSha(ref context, isReadOnly: false);

    public static void EvalShaReadOnly(ref CommandContext context) => EvalSha(ref context, isReadOnly: true);

    public static void Call(ref CommandContext context) => Call(ref context, isReadOnly: false);

    public static void CallReadOnly(ref CommandContext context) => Call(ref context, isReadOnly: true);

    private static void Call(ref CommandContext context, bool isReadOnly)
    {
        if (context.Libraries.Find(context[1], context.Replica.ElapsedMs) is not { } function)
            context.Reply.Error(NotFound(in context));
        else if (!AsciiInteger.TryParse(context[2], out _))
            context.Reply.Error("ERR Bad number of keys provided"u8);
        else if (TryKeyCount(ref context, out var keys))
            Run(ref context, script: null, function, keys, isReadOnly);
    }

    private static string NotFound(ref readonly CommandContext context) =>
        context.Libraries.All.FirstOrDefault(static library => library.Error is not null) is { } failed
            ? $"ERR Function not found; library '{failed.Name}' did not load on this node: {failed.Error}"
            : "ERR Function not found";

    private static void Eval(ref CommandContext context, bool isReadOnly)
    {
        if (!TryKeyCount(ref context, out var keys))
            return;
        if (SharedChanges.LoadScript(in context, context[1], out var error) is { } script)
            Run(ref context, script, function: null, keys, isReadOnly);
        else
            context.Reply.Error(error);
    }

    private static void EvalSha(ref CommandContext context, bool isReadOnly)
    {
        var keys = 0;
        // Redis looks at the length of the digest first, and at the rest after the number of keys.
        if (context[1].Length == 40 && !TryKeyCount(ref context, out keys))
            return;
        if (SharedChanges.FindScript(in context, context[1]) is { } script)
            Run(ref context, script, function: null, keys, isReadOnly);
        else
            context.Reply.Error("NOSCRIPT No matching script. Please use EVAL."u8);
    }

    private static bool TryKeyCount(ref CommandContext context, out int count)
    {
        count = 0;
        if (!context.TryInteger(2, out var keys))
            return false;
        if (keys > context.Count - FirstKey)
        {
            context.Reply.Error("ERR Number of keys can't be greater than number of args"u8);
            return false;
        }
        if (keys < 0)
        {
            context.Reply.Error("ERR Number of keys can't be negative"u8);
            return false;
        }
        count = (int)keys;
        return true;
    }

    // Runs either a script or a function.
    private static void Run(
        ref CommandContext context, IScript? script, LibraryFunction? function, int keys, bool isReadOnly)
    {
        var flags = function?.Flags ?? script!.Flags;
        var declaresWrites = flags.HasFlag(ScriptFlags.Declared) && !flags.HasFlag(ScriptFlags.NoWrites);
        if (declaresWrites && isReadOnly)
        {
            context.Reply.Error(
                context.Server.WriteRefusal ?? "ERR Can not execute a script with write flag using *_ro command.");
            return;
        }
        if (declaresWrites && RefusalOf(in context, flags) is { } refusal)
        {
            context.ExceedLimit(refusal);
            return;
        }
        var caller = context.ScriptCaller;
        var scope = caller.Begin(
            context.Session,
            isReadOnly || flags.HasFlag(ScriptFlags.NoWrites),
            flags.HasFlag(ScriptFlags.AllowOom));
        (scope.Arguments, scope.IsFunction) = (context.Arguments, function is not null);
        scope.IsWatched = context.Placement.Crossings.Samples((object?)function ?? script!);
        var call = new ScriptCall(context.Arguments, FirstKey, keys, caller);
        // A script in EXEC belongs to that transaction.
        var running = context.Running;
        var isOutermost = running.TryBegin();
        try
        {
            if (function is null)
                context.Scripts.Run(script!, in call, context.Reply);
            else
                context.Scripts.Functions!.Run(function, in call, context.Reply);
            if (!context.Reply.HasError)
                running.ForgetExcess();
        }
        catch (ReplyTooLongException error)
        {
            context.Reply.Rollback();
            context.ExceedLimit(Errors.ReplyTooLong(context.Limits.MaxReplyBytes, error.LackingBytes));
        }
        finally
        {
            scope.End();
            if (isOutermost)
                End(in context);
            context.LongScripts.End();
        }
        if (context.Reply.HasError && caller.HasCounted(context.Reply.ErrorCode))
        {
            context.Statistics.Commands[context.Spec.Ordinal].Failed++;
            context.Reply.ForgetError();
        }
    }

    private static void End(ref readonly CommandContext context)
    {
        var hasWritten = context.Running.HasWritten;
        if (context.Running.End() is not { } excess || (!hasWritten && context.Reply.HasError))
            return;
        context.Reply.Rollback();
        context.Reply.Error(hasWritten ? $"{excess}; the script's writes were undone" : excess);
    }

    // A script that says what it is like is refused before it runs; another one at the first command that may not be.
    private static string? RefusalOf(ref readonly CommandContext context, ScriptFlags flags)
    {
        if (context.Authorization.RefusalOfWrite() is { } refusal)
            return refusal;
        return flags.HasFlag(ScriptFlags.AllowOom) || context.Keyspace.MakeRoom()
            ? null
            : context.Replica.Data.Writes.Refuse()
                ?? "OOM allow-oom flag is not set on the script, can not run it when used memory > 'maxmemory'";
    }
}
