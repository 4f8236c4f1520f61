using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Families.Connection;

/// <summary>Commands about the connection that sends them.</summary>
internal static class ConnectionCommands
{
    public static void Ping(ref CommandContext context)
    {
        context.Session.HasPinged = true;
        if (context.Count > 2)
            context.Reply.Error(Errors.WrongArity(context.Spec));
        else if (context.Session.IsSubscribed && context.Reply.Format == ReplyFormat.Resp2)
            PingAsMessage(ref context);
        else if (context.Count == 2)
            context.Reply.Bulk(context[1]);
        else
            context.Reply.Simple("PONG"u8);
    }

    public static void Echo(ref CommandContext context)
    {
        // StackExchange.Redis ends its handshake with ECHO. If that passed, it would leave a serving node for this one.
        if (context.Session is { IsStackExchangeRedis: true, SentinelOffset: 0 } && context.Server.Loading)
            context.Reply.Error(Errors.Loading);
        else
            context.Reply.Bulk(context[1]);
    }

    public static void Quit(ref CommandContext context)
    {
        if (context.Session.IsListener)
            context.Subscriptions.Leave(context.Session);
        context.Reply.Ok();
        context.Session.Closing = true;
    }

    public static void Reset(ref CommandContext context)
    {
        context.Connections.End(context.Session);
        context.Session.Reset();
        context.Users.Admit(context.Session);
        context.Session.UpdateLevels();
        context.Select(0);
        context.Reply.Simple("RESET"u8);
    }

    // A RESP2 client that has subscribed reads nothing but arrays whose first word says what they are.
    private static void PingAsMessage(ref CommandContext context)
    {
        context.Reply.Array(2);
        context.Reply.Bulk("pong"u8);
        context.Reply.Bulk(context.Count == 2 ? context[1] : default);
    }

    /// <summary><c>AUTH [user] password</c>; without a user it is the default one.</summary>
    public static void Auth(ref CommandContext context)
    {
        if (context.Count > 3)
        {
            context.Reply.Error(Errors.Syntax);
        }
        else if (context.Count == 2 && context.Users.Find(User.Default) is { Rules.TakesAnyPassword: true })
        {
            context.Reply.Error(
                "ERR AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?"u8);
        }
        else if (Login.TryEnter(ref context, context.Count == 2 ? "default"u8 : context[1], context[context.Count - 1]))
        {
            context.Reply.Ok();
        }
    }
}
