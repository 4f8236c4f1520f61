using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;
using Condition = System.Func<KvStore.Serving.Sessions.ClientSession, bool>;

namespace KvStore.Serving.Families.Connection;

/// <summary>
/// The filters of CLIENT LIST and CLIENT KILL: <c>{ [NOT-]name value | [NOT-]ID id … }</c>. All must match, and the
/// last of each name counts. A method that returns null has replied with the error.
/// </summary>
internal static class ClientFilter
{
    private const string Not = "NOT-";

    // Valkey's flags, some of which no connection has here.
    private const string KnownFlags = "OSMPxbtRBdcuAUreTIiEN";

    public static Condition? Read(ref CommandContext context, bool skipsSelf)
    {
        var conditions = new Dictionary<string, Condition>(StringComparer.Ordinal)
        {
            ["SKIPME"] = Except(skipsSelf ? context.Session : null),
        };
        for (var at = 2; at < context.Count; at++)
        {
            var word = context.Text(at++).ToUpperInvariant();
            if (at == context.Count || word is "NOT-SKIPME" or "NOT-MAXAGE" or "NOT-IDLE")
                return Refuse(in context, "syntax error");
            var isNegated = word.StartsWith(Not, StringComparison.Ordinal);
            if (ReadOne(ref context, isNegated ? word[Not.Length..] : word, ref at) is not { } condition)
                return null;
            conditions[word] = client => condition(client) != isNegated;
        }
        return client => conditions.Values.All(condition => condition(client));
    }

    private static Condition? ReadOne(ref CommandContext context, string name, ref int at)
    {
        var value = context.Text(at);
        return name switch
        {
            "ID" => ReadIds(in context, ref at),
            "TYPE" => ClientTypes.TryRead(ref context, at, out var type)
                ? client => ClientTypes.Of(client) == type
                : Refuse(in context, $"Unknown client type '{value}'"),
            "USER" => context.Users.Find(value) is { } user
                ? client => client.User == user || (client.User == User.Anonymous && user.Name == User.Default)
                : Refuse(in context, $"No such user '{value}'"),
            "ADDR" => client => client.Address == value,
            "LADDR" => client => client.LocalAddress == value,
            "IP" => client => client.Address[..Math.Max(0, client.Address.LastIndexOf(':'))].Trim('[', ']') == value,
            "NAME" => client => value.Length > 0 && client.Name == value,
            "LIB-NAME" => client => value.Length > 0 && client.LibraryName == value,
            "LIB-VER" => client => value.Length > 0 && client.LibraryVersion == value,
            "DB" => ReadDatabase(in context, at),
            "MAXAGE" => ReadAge(in context, at, "maxage", static client => client.ConnectedAtMs),
            "IDLE" => ReadAge(in context, at, "idle", static client => client.LastActiveAtMs),
            "FLAGS" => ReadLetters(in context, value, "flags", KnownFlags, ClientCommands.Flags),
            "CAPA" => ReadLetters(in context, value, "capa", "r", static client => client.FollowsRedirects ? "r" : ""),
            "SKIPME" when context.Is(at, "YES"u8) => Except(context.Session),
            "SKIPME" when context.Is(at, "NO"u8) => Except(skipped: null),
            _ => Refuse(in context, "syntax error"),
        };
    }

    private static Condition Except(ClientSession? skipped) => client => !ReferenceEquals(client, skipped);

    private static Condition? ReadIds(ref readonly CommandContext context, ref int at)
    {
        var ids = new HashSet<long>();
        for (; at < context.Count && AsciiInteger.TryParse(context[at], out var id); at++)
            ids.Add(id);
        at--;
        return ids.Count > 0 && ids.Min() > 0
            ? client => ids.Contains(client.Id)
            : Refuse(in context, "client-id should be greater than 0");
    }

    private static Condition? ReadDatabase(ref readonly CommandContext context, int at)
    {
        if (!AsciiInteger.TryParse(context[at], out var database))
            return Refuse(in context, "DB is not an integer or out of range");
        var count = context.Session.Remote?.Databases ?? context.Databases.Recount();
        return database >= 0 && database < count
            ? client => client.Database == database
            : Refuse(in context, $"DB number should be between 0 and {count - 1}");
    }

    private static Condition? ReadAge(
        ref readonly CommandContext context, int at, string name, Func<ClientSession, long> sinceMs)
    {
        if (!AsciiInteger.TryParse(context[at], out var seconds))
            return Refuse(in context, $"{name} is not an integer or out of range");
        if (seconds <= 0)
            return Refuse(in context, $"{name} should be greater than 0");
        var latestMs = context.Keyspace.NowMs - (Math.Min(seconds, uint.MaxValue) * 1000);
        return client => sinceMs(client) <= latestMs;
    }

    private static Condition? ReadLetters(
        ref readonly CommandContext context, string value, string name, string known, Func<ClientSession, string> of)
    {
        var wanted = value.ToHashSet();
        return wanted.IsSubsetOf(known)
            ? client => wanted.IsSubsetOf(of(client))
            : Refuse(in context, $"Unknown {name} found in the provided filter: {value}");
    }

    private static Condition? Refuse(ref readonly CommandContext context, string reason)
    {
        context.Reply.Error("ERR " + reason);
        return null;
    }
}
