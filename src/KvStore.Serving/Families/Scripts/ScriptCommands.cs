using KvStore.Commands.Execution;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Families.Scripts;

/// <summary>SCRIPT: the cluster's cache of scripts.</summary>
internal static class ScriptCommands
{
    public static void Load(ref CommandContext context)
    {
        if (SharedChanges.LoadScript(in context, context[2], out var error) is not { } script)
        {
            context.Reply.Error(error);
            return;
        }
        SharedChanges.KeepScript(in context, script);
        context.Reply.Bulk(script.Digest);
    }

    public static void Exists(ref CommandContext context)
    {
        context.Reply.Array(context.Count - 2);
        for (var i = 2; i < context.Count; i++)
            context.Reply.Integer(SharedChanges.FindScript(in context, context[i]) is null ? 0 : 1);
    }

    public static void Show(ref CommandContext context)
    {
        if (SharedChanges.FindScript(in context, context[2]) is { } script)
            context.Reply.Bulk(script.Text.Span);
        else
            context.Reply.Error("NOSCRIPT No matching script."u8);
    }

    /// <summary><c>SCRIPT FLUSH [ASYNC|SYNC]</c>, which is the same here.</summary>
    public static void Flush(ref CommandContext context)
    {
        if (context.Count > 3 || (context.Count == 3 && !context.Is(2, "ASYNC"u8) && !context.Is(2, "SYNC"u8)))
        {
            context.Reply.Error("ERR SCRIPT FLUSH only support SYNC|ASYNC option"u8);
            return;
        }
        SharedChanges.FlushScripts(in context);
        context.Reply.Ok();
    }

    /// <summary>SCRIPT KILL and FUNCTION KILL. Writes are undone, so no script is unkillable.</summary>
    public static void Kill(ref CommandContext context)
    {
        var isFunction = context.Is(0, "FUNCTION"u8);
        if (context.LongScripts.Find(isFunction) is not { } script)
        {
            context.Reply.Error("NOTBUSY No scripts in execution right now."u8);
        }
        else if (script.IsFunction != isFunction)
        {
            context.Reply.Error(LongScripts.BusyError(script));
        }
        else
        {
            context.LongScripts.Kill(script);
            context.Reply.Ok();
        }
    }

    /// <summary><c>SCRIPT DEBUG YES|SYNC|NO</c>: there is no debugger, and so nothing to switch off either.</summary>
    public static void Debug(ref CommandContext context)
    {
        if (context.Is(2, "NO"u8))
            context.Reply.Ok();
        else if (context.Is(2, "YES"u8) || context.Is(2, "SYNC"u8))
            context.Reply.Error("ERR KvStore has no debugger for scripts"u8);
        else
            context.Reply.Error("ERR Use SCRIPT DEBUG YES/SYNC/NO"u8);
    }
}
