using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Families.Diagnostics;

/// <summary>MONITOR: from then on the connection is told of every command.</summary>
internal static class MonitorCommand
{
    public static void Monitor(ref CommandContext context)
    {
        // Redis answers a second one with nothing.
        if (context.IsNested)
        {
            context.Reply.Error("ERR MONITOR isn't allowed for DENY BLOCKING client"u8);
        }
        else if (!context.Session.IsMonitor)
        {
            context.Session.TakesText = context.Reply.Format == ReplyFormat.Text;
            context.Subscriptions.Monitor(context.Session);
            context.Reply.Ok();
        }
    }
}
