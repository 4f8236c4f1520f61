using KvStore.Commands.Execution;

namespace KvStore.Commands.Families.Connection;

/// <summary>
/// The commands about tracking, by which Redis tells clients when what they have cached has changed. This store does
/// not tell, and says so to a client that wants to rely on it.
/// </summary>
internal static class ClientTrackingCommands
{
    /// <summary><c>CLIENT TRACKING ON | OFF [option …]</c>.</summary>
    public static void Tracking(ref CommandContext context)
    {
        for (var i = 3; i < context.Count; i++)
        {
            var hasValue = context.Is(i, "REDIRECT"u8) || context.Is(i, "PREFIX"u8);
            var isOption = context.Is(i, "BCAST"u8)
                || context.Is(i, "OPTIN"u8)
                || context.Is(i, "OPTOUT"u8)
                || context.Is(i, "NOLOOP"u8);
            if (!isOption && !(hasValue && ++i < context.Count))
            {
                context.Reply.Error(Errors.Syntax);
                return;
            }
        }
        if (context.Is(2, "OFF"u8))
            context.Reply.Ok();
        else if (context.Is(2, "ON"u8))
            context.Reply.Error("ERR client tracking is not supported: this store sends no invalidation messages"u8);
        else
            context.Reply.Error(Errors.Syntax);
    }

    public static void Info(ref CommandContext context)
    {
        var reply = context.Reply;
        reply.Map(3);
        reply.Bulk("flags"u8);
        reply.Set(1);
        reply.Bulk("off"u8);
        reply.Field("redirect", -1);
        reply.Bulk("prefixes"u8);
        reply.Array(0);
    }

    public static void Redirection(ref CommandContext context) => context.Reply.Integer(-1);

    public static void Caching(ref CommandContext context) => context.Reply.Error(
        "ERR CLIENT CACHING can be called only when the client is in tracking mode "
        + "with OPTIN or OPTOUT mode enabled");
}
