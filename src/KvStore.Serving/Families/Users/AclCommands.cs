using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Commands.Users;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Families.Users;

/// <summary>ACL: what there is of users, and of what they were refused.</summary>
internal static class AclCommands
{
    private const int DefaultLogCount = 10;

    public static void WhoAmI(ref CommandContext context) =>
        context.Reply.Bulk(Encoding.Latin1.GetBytes(context.Session.User.Name));

    public static void Users(ref CommandContext context)
    {
        var users = context.Users.All;
        context.Reply.Array(users.Count);
        foreach (var user in users)
            context.Reply.Bulk(Encoding.Latin1.GetBytes(user.Name));
    }

    public static void List(ref CommandContext context)
    {
        var users = context.Users.All;
        context.Reply.Array(users.Count);
        foreach (var user in users)
            context.Reply.Bulk(Encoding.Latin1.GetBytes($"user {user.Name} {user.Rules}"));
    }

    public static void GetUser(ref CommandContext context)
    {
        var reply = context.Reply;
        if (context.Users.Find(context.Text(2)) is not { Rules: var rules })
        {
            reply.Null();
            return;
        }
        reply.Map((rules.Databases is null ? 6 : 7) + (rules.Level is null ? 0 : 1));
        reply.Bulk("flags"u8);
        reply.Set(rules.TakesAnyPassword ? 2 : 1);
        reply.Bulk(rules.IsOn ? "on"u8 : "off"u8);
        if (rules.TakesAnyPassword)
            reply.Bulk("nopass"u8);
        reply.Bulk("passwords"u8);
        reply.Array(rules.Credentials.Count);
        foreach (var credential in rules.Credentials)
            reply.Bulk(credential.Text);
        WritePermissions(reply, rules);
        reply.Bulk("selectors"u8);
        reply.Array(rules.Selectors.Count);
        foreach (var selector in rules.Selectors)
        {
            reply.Map(selector.Databases is null ? 3 : 4);
            WritePermissions(reply, selector);
        }
        // Redis has no such field.
        if (rules.Level is not null)
            reply.Field("consistency", rules.LevelText);
    }

    /// <summary><c>ACL CAT [category]</c>: the categories, or the commands of one.</summary>
    public static void Categories(ref CommandContext context)
    {
        if (context.Count > 3)
        {
            context.Reply.Error(Errors.WrongArguments(in context));
            return;
        }
        var category = context.Count == 3 ? context.Text(2).ToLowerInvariant() : null;
        if (category is not null && !AclCategories.All.Contains(category, StringComparer.Ordinal))
        {
            context.Reply.Error($"ERR Unknown category '{context.Text(2)}'");
            return;
        }
        var names = category is null
            ? AclCategories.All
            : (from command in context.Table.WithSubcommands
               where AclCategories.Contains(category, command)
               select command.Name).ToList();
        context.Reply.Array(names.Count);
        foreach (var name in names)
            context.Reply.Bulk(Encoding.ASCII.GetBytes(name));
    }

    /// <summary><c>ACL LOG [count | RESET]</c>: what users were refused last.</summary>
    public static void Log(ref CommandContext context)
    {
        var count = (long)DefaultLogCount;
        if (context.Count > 3)
        {
            context.Reply.Error(Errors.WrongArguments(in context));
            return;
        }
        if (context.Count == 3 && context.Is(2, "RESET"u8))
        {
            context.Users.ClearLog();
            context.Reply.Ok();
            return;
        }
        if (context.Count == 3 && !context.TryInteger(2, out count))
            return;
        var entries = context.Users.Log;
        var shown = (int)Math.Clamp(count, 0, entries.Count);
        context.Reply.Array(shown);
        foreach (var entry in entries.Take(shown))
            Write(context.Reply, entry, context.Server.NowMicroseconds / 1000, context.ShowsNewerFields);
    }

    private static void WritePermissions(ReplyWriter reply, UserRules rules)
    {
        reply.Field("commands", rules.CommandText);
        reply.Bulk("keys"u8);
        reply.Bulk(Encoding.Latin1.GetBytes(rules.KeyText));
        reply.Bulk("channels"u8);
        reply.Bulk(Encoding.Latin1.GetBytes(rules.ChannelText));
        // Redis has no such field.
        if (rules.Databases is not null)
            reply.Field("databases", rules.DatabaseText);
    }

    private static void Write(ReplyWriter reply, AccessLogEntry entry, long nowMs, bool showsNewerFields)
    {
        reply.Map(showsNewerFields ? 10 : 7);
        reply.Field("count", entry.Count);
        reply.Field("reason", entry.Refusal.Kind switch
        {
            RefusalKind.Login => "auth",
            RefusalKind.Command => "command",
            RefusalKind.Key => "key",
            RefusalKind.Database => "database",
            _ => "channel",
        });
        reply.Field("context", entry.Context);
        reply.Bulk("object"u8);
        reply.Bulk(entry.Refusal.Name);
        reply.Bulk("username"u8);
        reply.Bulk(Encoding.Latin1.GetBytes(entry.User));
        reply.Bulk("age-seconds"u8);
        reply.Double(Math.Max(0, nowMs - entry.AtMs) / 1000.0);
        reply.Field("client-info", entry.Client);
        if (!showsNewerFields)
            return;
        reply.Field("entry-id", entry.Id);
        reply.Field("timestamp-created", entry.CreatedAtMs);
        reply.Field("timestamp-last-updated", entry.AtMs);
    }
}
