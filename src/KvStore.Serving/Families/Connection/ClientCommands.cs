using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Families.Connection;

/// <summary>CLIENT: the connections, and what they say about themselves.</summary>
internal static class ClientCommands
{
    public static void Id(ref CommandContext context) => context.Reply.Integer(context.Session.Id);

    public static void GetName(ref CommandContext context)
    {
        if (context.Session.Name.Length == 0)
            context.Reply.Null();
        else
            context.Reply.Bulk(context.Session.Name);
    }

    public static void SetName(ref CommandContext context)
    {
        if (!ClientName.TryRead(ref context, 2, out var name))
            return;
        context.Session.Name = name;
        context.Reply.Ok();
    }

    public static void SetInfo(ref CommandContext context)
    {
        var isName = context.Is(2, "lib-name"u8);
        if (!isName && !context.Is(2, "lib-ver"u8))
        {
            context.Reply.Error($"ERR Unrecognized option '{context.Text(2)}'");
            return;
        }
        if (!ClientName.IsPlain(context[3]))
        {
            context.Reply.Error($"ERR {context.Text(2)} cannot contain spaces, newlines or special characters.");
            return;
        }
        if (isName)
            context.Session.LibraryName = context.Text(3);
        else
            context.Session.LibraryVersion = context.Text(3);
        context.Reply.Ok();
    }

    /// <summary><c>CLIENT CAPA capability …</c>. Unknown ones are ignored, as in Valkey.</summary>
    public static void Capabilities(ref CommandContext context)
    {
        for (var i = 2; i < context.Count; i++)
            context.Session.FollowsRedirects |= context.Is(i, "REDIRECT"u8);
        context.Reply.Ok();
    }

    /// <summary><c>CLIENT REPLY ON | OFF | SKIP</c>. Of these ON alone is answered.</summary>
    public static void Reply(ref CommandContext context)
    {
        var session = context.Session;
        if (context.Is(2, "ON"u8))
        {
            session.Replies = ReplyMode.Sent;
            context.Reply.Ok();
        }
        else if (context.Is(2, "OFF"u8))
        {
            session.Replies = ReplyMode.Off;
        }
        else if (!context.Is(2, "SKIP"u8))
        {
            context.Reply.Error(Errors.Syntax);
        }
        else if (session.Replies != ReplyMode.Off)
        {
            session.Replies = ReplyMode.SkipsNext;
        }
    }

    /// <summary>
    /// <c>CLIENT NO-EVICT ON | OFF</c>: an operator's connection stays when all clients together hold too much input.
    /// </summary>
    public static void NoEvict(ref CommandContext context) =>
        context.Session.IsSpared = Switch(in context) ?? context.Session.IsSpared;

    public static void NoTouch(ref CommandContext context) =>
        context.Replica.Data.IgnoresUses = context.Session.IgnoresUses =
            Switch(in context) ?? context.Session.IgnoresUses;

    /// <summary><c>CLIENT PAUSE milliseconds [WRITE | ALL]</c>.</summary>
    public static void Pause(ref CommandContext context)
    {
        var isForWrites = context.Count == 4 && context.Is(3, "WRITE"u8);
        if (context.Count > 4)
            context.Reply.Error(Errors.WrongArguments(in context));
        else if (context.Count == 4 && !isForWrites && !context.Is(3, "ALL"u8))
            context.Reply.Error("ERR CLIENT PAUSE mode must be WRITE or ALL"u8);
        else if (context.TryTimeout(2, out var milliseconds))
        {
            context.Pause.Begin(milliseconds, isForWrites);
            context.Reply.Ok();
        }
    }

    public static void Unpause(ref CommandContext context)
    {
        context.Pause.End();
        context.Reply.Ok();
    }

    /// <summary><c>CLIENT UNBLOCK id [TIMEOUT | ERROR]</c>: ends the wait of another connection.</summary>
    public static void Unblock(ref CommandContext context)
    {
        var elsewhere = OtherNodes.TakeCount(context.Session);
        if (context.Count > 4)
            context.Reply.Error(Errors.WrongArguments(in context));
        else if (context.Count == 4 && !context.Is(3, "TIMEOUT"u8) && !context.Is(3, "ERROR"u8))
            context.Reply.Error("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR"u8);
        else if (context.TryInteger(2, out var id))
        {
            var client = context.Server.Clients.FirstOrDefault(c => c.Id == id);
            var withError = context.Count == 4 && context.Is(3, "ERROR"u8);
            var isUnblocked = client is not null && context.Blocked.TryUnblock(client, withError);
            context.Reply.Integer(isUnblocked ? 1 : elsewhere);
        }
    }

    public static void Info(ref CommandContext context)
    {
        var text = new StringBuilder();
        Describe(context.Session, ref context, text);
        context.Reply.Verbatim(Encoding.Latin1.GetBytes(text.ToString()));
    }

    /// <summary><c>CLIENT LIST [filter value …]</c>.</summary>
    public static void List(ref CommandContext context)
    {
        var elsewhere = OtherNodes.TakeLines(context.Session);
        if (Select(ref context) is not { } clients)
            return;
        var text = new StringBuilder();
        foreach (var session in clients)
            Describe(session, ref context, text);
        context.Reply.Verbatim(Encoding.Latin1.GetBytes(text.Append(elsewhere).ToString()));
    }

    // Null after an error. ID alone is Redis's form, which has its own order and errors.
    private static List<ClientSession>? Select(ref CommandContext context)
    {
        var hasOnlyIds = context.Count > 3 && context.Is(2, "ID"u8);
        for (var i = 4; hasOnlyIds && i < context.Count - 1; i++)
            hasOnlyIds = AsciiInteger.TryParse(context[i], out _);
        if (hasOnlyIds)
            return TryIds(ref context, out var named) ? named : null;
        return ClientFilter.Read(ref context, skipsSelf: false) is { } matches
            ? [.. context.Server.Clients.Where(matches).OrderBy(static c => c.Id)]
            : null;
    }

    // In the order in which they are asked for, as often as they are.
    private static bool TryIds(ref CommandContext context, out List<ClientSession> clients)
    {
        clients = [];
        var all = context.Server.Clients.ToDictionary(static c => c.Id);
        for (var i = 3; i < context.Count; i++)
        {
            if (!AsciiInteger.TryParse(context[i], out var id))
            {
                context.Reply.Error("ERR Invalid client ID"u8);
                return false;
            }
            if (all.TryGetValue(id, out var client))
                clients.Add(client);
        }
        return true;
    }

    // Redis's fields in Redis's order. What is not known of a connection is 0, and of its descriptor −1.
    private static void Describe(ClientSession session, ref CommandContext context, StringBuilder text)
    {
        var nowMs = context.Keyspace.NowMs;
        var (query, arguments) = ReferenceEquals(session, context.Session) ? SlowCommand.SizeOf(in context) : (0, 0);
        text
            .Append($"id={session.Id} addr={session.Address} ")
            .Append($"laddr={session.LocalAddress} ")
            .Append($"fd=-1 name={session.Name} ")
            .Append($"age={Seconds(nowMs - session.ConnectedAtMs)} ")
            .Append($"idle={Seconds(nowMs - session.LastActiveAtMs)} ")
            .Append($"flags={Flags(session)} db={session.Database} ")
            .Append($"sub={session.Subscriptions.Channels} ")
            .Append($"psub={session.Subscriptions.Patterns} ")
            .Append($"ssub={session.Subscriptions.ShardChannels} ")
            .Append($"multi={session.Transaction?.Count ?? -1} ")
            .Append(context.ShowsNewerFields ? $"watch={session.Watch?.Count ?? 0} " : "")
            .Append($"qbuf={query} qbuf-free=0 argv-mem={arguments} multi-mem=0 ")
            .Append($"rbs=0 rbp=0 obl=0 oll=0 omem={session.Pushes?.Bytes ?? 0} tot-mem=0 events=r ")
            .Append($"cmd={session.LastCommand ?? "NULL"} user={UserOf(session)} ")
            .Append($"redir={session.Tracking?.RedirectId ?? -1} resp={session.RespVersion} ")
            .Append($"lib-name={session.LibraryName} lib-ver={session.LibraryVersion}");
        // Never in CLIENT INFO, where a strict parser would reject an unknown field.
        if (session.SlowedBy is { } reason)
            text.Append(" slowed=").Append(reason);
        text.Append('\n');
    }

    // Redis calls one that has not logged in the default user too.
    private static string UserOf(ClientSession session) =>
        session.User == User.Anonymous ? User.Default : session.User.Name;

    public static string Flags(ClientSession session)
    {
        var flags = (session.IsMonitor ? "O" : "") + (session.IsSubscribed ? "P" : "")
            + (session.Transaction is null ? "" : "x") + (session.IsBlocked ? "b" : "")
            + (session.Tracking is null ? "" : "t") + (session.Tracking is { IsRedirectBroken: true } ? "R" : "")
            + (session.Tracking is { Mode: TrackingMode.Broadcast } ? "B" : "")
            + (session.Closing ? "c" : "") + (session.IsOnUnixSocket ? "U" : "")
            + (session.IsSpared ? "e" : "") + (session.IgnoresUses ? "T" : "");
        return flags.Length == 0 ? "N" : flags;
    }

    // A clock that was set back must not show a negative age.
    private static long Seconds(long ms) => Math.Max(0, ms / 1000);

    // Replies to ON or OFF, and returns which it was; null for another word.
    private static bool? Switch(ref readonly CommandContext context)
    {
        bool? isOn = context.Is(2, "ON"u8) ? true : context.Is(2, "OFF"u8) ? false : null;
        if (isOn is null)
            context.Reply.Error(Errors.Syntax);
        else
            context.Reply.Ok();
        return isOn;
    }
}
