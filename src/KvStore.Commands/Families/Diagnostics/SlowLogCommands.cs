using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Families.Diagnostics;

/// <summary>SLOWLOG: the last commands that took long.</summary>
internal static class SlowLogCommands
{
    private const int DefaultCount = 10;

    /// <summary><c>SLOWLOG GET [count]</c>; −1 for all.</summary>
    public static void Get(ref CommandContext context)
    {
        var slowLog = context.Statistics.SlowLog;
        var count = (long)DefaultCount;
        if (context.Count > 3)
        {
            context.Reply.Error(Errors.WrongArguments(in context));
            return;
        }
        if (context.Count == 3 && (!AsciiInteger.TryParse(context[2], out count) || count < -1))
        {
            context.Reply.Error("ERR count should be greater than or equal to -1"u8);
            return;
        }
        var shown = (int)(count < 0 ? slowLog.Count : Math.Min(count, slowLog.Count));
        context.Reply.Array(shown);
        foreach (var entry in slowLog.Entries.Take(shown))
        {
            context.Reply.Array(6);
            context.Reply.Integer(entry.Id);
            context.Reply.Integer(entry.UnixSeconds);
            context.Reply.Integer(entry.Microseconds);
            context.Reply.Array(entry.Arguments.Count);
            foreach (var argument in entry.Arguments)
                context.Reply.Bulk(argument);
            context.Reply.Bulk(entry.ClientAddress);
            context.Reply.Bulk(entry.ClientName);
        }
    }

    public static void Length(ref CommandContext context) => context.Reply.Integer(context.Statistics.SlowLog.Count);

    public static void Reset(ref CommandContext context)
    {
        context.Statistics.SlowLog.Clear();
        context.Reply.Ok();
    }
}
