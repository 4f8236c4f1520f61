using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Families.Connection;

/// <summary>CLIENT KILL: closes connections, also in the middle of what they do.</summary>
internal static class ClientKillCommand
{
    /// <summary>
    /// <c>CLIENT KILL ip:port</c>, or <c>CLIENT KILL filter value [filter value …]</c>, where all filters must hold.
    /// </summary>
    public static void Kill(ref CommandContext context)
    {
        var killed = OtherNodes.TakeCount(context.Session);
        var isOldForm = context.Count == 3;
        // With the old form a client may kill itself.
        var filter = isOldForm ? new Filter { Address = context.Text(2), SkipsSelf = false } : new Filter();
        if (!isOldForm && !TryRead(ref context, filter))
            return;
        foreach (var client in context.Server.Clients)
        {
            if (!filter.Matches(client, context.Session))
                continue;
            killed++;
            client.Closing = true;
            client.Waiting?.TryEnd(withError: false);
            // This one gets its reply first.
            if (!ReferenceEquals(client, context.Session))
                context.Server.Disconnect(client);
        }
        if (!isOldForm)
            context.Reply.Integer(killed);
        else if (killed > 0)
            context.Reply.Ok();
        else
            context.Reply.Error("ERR No such client"u8);
    }

    private static bool TryRead(ref CommandContext context, Filter filter)
    {
        for (var i = 2; i < context.Count; i += 2)
        {
            var error = i + 1 < context.Count ? Read(ref context, i, filter) : "ERR syntax error";
            if (error is null)
                continue;
            context.Reply.Error(error);
            return false;
        }
        return true;
    }

    private static string? Read(ref CommandContext context, int at, Filter filter)
    {
        var value = context.Text(at + 1);
        if (context.Is(at, "ID"u8))
        {
            filter.Id = AsciiInteger.TryParse(context[at + 1], out var id) ? id : 0;
            return filter.Id > 0 ? null : "ERR client-id should be greater than 0";
        }
        if (context.Is(at, "TYPE"u8))
        {
            var isKnown = ClientTypes.TryRead(ref context, at + 1, out var type);
            filter.Type = type;
            return isKnown ? null : $"ERR Unknown client type '{value}'";
        }
        if (context.Is(at, "MAXAGE"u8))
        {
            if (!AsciiInteger.TryParse(context[at + 1], out var seconds))
                return "ERR maxage is not an integer or out of range";
            filter.ConnectedByMs = context.Keyspace.NowMs - (Math.Clamp(seconds, 0, uint.MaxValue) * 1000);
            return seconds > 0 ? null : "ERR maxage should be greater than 0";
        }
        if (context.Is(at, "ADDR"u8))
            filter.Address = value;
        else if (context.Is(at, "LADDR"u8))
            filter.LocalAddress = value;
        else if (context.Is(at, "USER"u8))
            return (filter.User = context.Users.Find(value)) is null ? $"ERR No such user '{value}'" : null;
        else if (context.Is(at, "SKIPME"u8) && (context.Is(at + 1, "YES"u8) || context.Is(at + 1, "NO"u8)))
            filter.SkipsSelf = context.Is(at + 1, "YES"u8);
        else
            return "ERR syntax error";
        return null;
    }

    private sealed class Filter
    {
        public ClientType? Type { get; set; }

        public long Id { get; set; }

        public long ConnectedByMs { get; set; } = long.MaxValue;

        public User? User { get; set; }

        public string? Address { get; set; }

        public string? LocalAddress { get; set; }

        public bool SkipsSelf { get; set; } = true;

        public bool Matches(ClientSession client, ClientSession self) =>
            (Address is null || client.Address == Address)
            && (LocalAddress is null || client.LocalAddress == LocalAddress)
            && (Type is null || ClientTypes.Of(client) == Type)
            && (User is null || client.User == User || (client.User == User.Anonymous && User.Name == User.Default))
            && (Id == 0 || client.Id == Id)
            && client.ConnectedAtMs <= ConnectedByMs
            && !(SkipsSelf && ReferenceEquals(client, self));
    }
}
