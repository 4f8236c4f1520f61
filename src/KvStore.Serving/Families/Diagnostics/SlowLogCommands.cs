using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Views.Statistics;

namespace KvStore.Serving.Families.Diagnostics;

/// <summary>SLOWLOG, and COMMANDLOG, whose last argument names one of three logs.</summary>
internal static class SlowLogCommands
{
    private const int DefaultCount = 10;

    /// <summary><c>SLOWLOG GET [count]</c> or <c>COMMANDLOG GET count type</c>; −1 for all.</summary>
    public static void Get(ref CommandContext context)
    {
        var count = (long)DefaultCount;
        if (context.Count > 3 && IsSlowLog(in context))
        {
            context.Reply.Error(Errors.WrongArguments(in context));
            return;
        }
        if (context.Count >= 3 && (!AsciiInteger.TryParse(context[2], out count) || count < -1))
        {
            context.Reply.Error("ERR count should be greater than or equal to -1"u8);
            return;
        }
        if (Find(in context) is not { } slowLog)
            return;
        var shown = (int)(count < 0 ? slowLog.Count : Math.Min(count, slowLog.Count));
        context.Reply.Array(shown);
        foreach (var entry in slowLog.Entries.Take(shown))
        {
            context.Reply.Array(6);
            context.Reply.Integer(entry.Id);
            context.Reply.Integer(entry.UnixSeconds);
            context.Reply.Integer(entry.Amount);
            context.Reply.Array(entry.Arguments.Count);
            foreach (var argument in entry.Arguments)
                context.Reply.Bulk(argument);
            context.Reply.Bulk(entry.ClientAddress);
            context.Reply.Bulk(entry.ClientName);
        }
    }

    public static void Length(ref CommandContext context)
    {
        if (Find(in context) is { } log)
            context.Reply.Integer(log.Count);
    }

    public static void Reset(ref CommandContext context)
    {
        if (Find(in context) is not { } log)
            return;
        log.Clear();
        context.Reply.Ok();
    }

    private static bool IsSlowLog(ref readonly CommandContext context) => context.Is(0, "SLOWLOG"u8);

    // Null after an error.
    private static SlowLog? Find(ref readonly CommandContext context)
    {
        var type = context.Count - 1;
        if (IsSlowLog(in context) || context.Is(type, "SLOW"u8))
            return context.Statistics.SlowLog;
        if (context.Is(type, "LARGE-REQUEST"u8))
            return context.Statistics.LargeRequests;
        if (context.Is(type, "LARGE-REPLY"u8))
            return context.Statistics.LargeReplies;
        context.Reply.Error("ERR type should be one of the following: slow, large-request, large-reply"u8);
        return null;
    }
}
