using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Values;
using KvStore.Core.Replication.Messages;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Functions;
using KvStore.Serving.Views;

namespace KvStore.Serving.Families.Functions;

/// <summary>FUNCTION LIST and FUNCTION STATS.</summary>
internal static class FunctionReports
{
    /// <summary><c>FUNCTION LIST [LIBRARYNAME pattern] [WITHCODE]</c>.</summary>
    public static void List(ref CommandContext context)
    {
        context.Libraries.Refresh();
        // Releases without libraries accepted a repeated option, which Redis refuses.
        var mayRepeat = context.Libraries.All.Count == 0;
        var (hasCode, hasPattern, pattern) = (false, false, "*"u8.ToArray());
        for (var i = 2; i < context.Count; i++)
        {
            if (context.Is(i, "WITHCODE"u8) && (!hasCode || mayRepeat))
            {
                hasCode = true;
                continue;
            }
            if (!context.Is(i, "LIBRARYNAME"u8) || (hasPattern && !mayRepeat))
            {
                context.Reply.Error($"ERR Unknown argument {context.Text(i)}");
                return;
            }
            if (++i == context.Count)
            {
                context.Reply.Error("ERR library name argument was not given"u8);
                return;
            }
            if (!context.IsPattern(i))
                return;
            (hasPattern, pattern) = (true, context[i].ToArray());
        }
        var found = context.Libraries.All
            .Where(l => GlobPattern.IsMatch(pattern, Encoding.Latin1.GetBytes(l.Name), ignoreCase: true)).ToList();
        context.Reply.Array(found.Count);
        foreach (var library in found)
            Write(context.Reply, library, hasCode);
    }

    public static void Stats(ref CommandContext context)
    {
        var (reply, libraries) = (context.Reply, context.Libraries);
        var running = context.LongScripts.Find(isFunction: true);
        if (running is { IsFunction: false })
        {
            reply.Error(LongScripts.BusyError(running));
            return;
        }
        if (context.LongScripts.Own is null)
            libraries.Refresh();
        reply.Map(2);
        reply.Bulk("running_script"u8);
        if (running is null)
            reply.Null();
        else
            Write(reply, running);
        reply.Bulk("engines"u8);
        reply.Map(1);
        reply.Bulk("LUA"u8);
        reply.Map(2);
        reply.Field("libraries_count", libraries.All.Count);
        reply.Field("functions_count", libraries.All.Sum(static library => library.Functions.Count));
    }

    private static void Write(ReplyWriter reply, LongScript running)
    {
        reply.Map(3);
        reply.Bulk("name"u8);
        reply.Bulk(running.Call[1]);
        reply.Bulk("command"u8);
        reply.Array(running.Call.Count);
        foreach (var word in running.Call)
            reply.Bulk(word);
        reply.Field("duration_ms", running.ElapsedMs);
    }

    private static void Write(ReplyWriter reply, Library library, bool hasCode)
    {
        reply.Map(hasCode ? 4 : 3);
        reply.Field("library_name", library.Name);
        reply.Field("engine", "LUA");
        reply.Bulk("functions"u8);
        reply.Array(library.Functions.Count);
        foreach (var function in library.Functions)
            Write(reply, function);
        if (!hasCode)
            return;
        reply.Bulk("library_code"u8);
        reply.Bulk(Encoding.Latin1.GetBytes(library.Code));
    }

    private static void Write(ReplyWriter reply, LibraryFunction function)
    {
        reply.Map(3);
        reply.Field("name", function.Name);
        reply.Bulk("description"u8);
        if (function.Description is { } description)
            reply.Bulk(description);
        else
            reply.Null();
        reply.Bulk("flags"u8);
        var flags = ScriptFlagNames.Of(function.Flags);
        reply.Set(flags.Length);
        foreach (var flag in flags)
            reply.Simple(Encoding.ASCII.GetBytes(flag));
    }
}
