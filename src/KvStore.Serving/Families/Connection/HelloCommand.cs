using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Families.Connection;

/// <summary>HELLO.</summary>
internal static class HelloCommand
{
    private static ReadOnlySpan<byte> NotLoggedIn =>
        "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH "u8
            + "<user> <pass> option can be used to authenticate the client and select the RESP protocol version "u8
            + "at the same time"u8;

    /// <summary><c>HELLO [2 | 3 [AUTH user password] [SETNAME name]]</c>: all of it happens, or nothing.</summary>
    public static void Hello(ref CommandContext context)
    {
        // Lettuce tries the next sentinel only if its handshake fails.
        if (context.Session.SentinelOffset > 0 && context.Replica.Quorum.Refusal is not null)
        {
            (context.Session.Replies, context.Session.Closing) = (ReplyMode.Off, true);
            return;
        }
        var version = (long)context.Session.RespVersion;
        string? name = null;
        var login = 0;
        if (context.Count > 1 && !AsciiInteger.TryParse(context[1], out version))
        {
            context.Reply.Error("ERR Protocol version is not an integer or out of range"u8);
            return;
        }
        if (version is not (2 or 3))
        {
            context.Reply.Error("NOPROTO unsupported protocol version"u8);
            return;
        }
        for (var i = 2; i < context.Count; i++)
        {
            if (context.Is(i, "AUTH"u8) && i + 2 < context.Count)
            {
                login = i + 1;
                i += 2;
            }
            else if (context.Is(i, "SETNAME"u8) && i + 1 < context.Count)
            {
                if (!ClientName.TryRead(ref context, ++i, out name))
                    return;
            }
            else
            {
                context.Reply.Error($"ERR Syntax error in HELLO option '{context.Text(i)}'");
                return;
            }
        }
        if (login > 0 && !Login.TryEnter(ref context, context[login], context[login + 1]))
            return;
        if (context.Session.User == User.Anonymous)
        {
            context.Reply.Error(NotLoggedIn);
            return;
        }
        context.Session.RespVersion = (int)version;
        context.Session.Name = name ?? context.Session.Name;
        Greet(ref context);
    }

    // In the version just agreed on, unless a text line asked.
    private static void Greet(ref CommandContext context)
    {
        var reply = context.Reply;
        reply.SwitchTo(context.Session.Format);
        reply.Map(7);
        reply.Field("server", "redis");
        reply.Field("version", context.RedisVersion);
        reply.Field("proto", context.Session.RespVersion);
        reply.Field("id", context.Session.Id);
        reply.Field("mode", context.Mode);
        reply.Field("role", context.MasterForClient is null ? "master" : "replica");
        reply.Bulk("modules"u8);
        ModuleList.Write(ref context);
    }
}
