using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Commands.Values;
using KvStore.Core.Replication.Entries;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Families.Administration;

/// <summary>Decides how much of a conflict a user may see. CONFLICTS names no keys, so admission cannot.</summary>
internal static class ConflictAccess
{
    /// <summary>Whether the user has a read pattern for the key. Only <c>*</c> surely matches a cut key.</summary>
    public static bool MaySeeKey(User user, int command, byte[] first, Conflict conflict) =>
        user.MayDoAll
        || user.ReadPatternsFor(command, first, StorageKey.Parse(conflict.Key.Span).Database).Any(pattern =>
            conflict.IsCut
                ? pattern is [(byte)'*']
                : GlobPattern.IsMatch(pattern, StorageKey.Parse(conflict.Key.Span).Key));

    /// <summary>Whether the user could read the member's name and the value with an ordinary command.</summary>
    public static bool MaySeeContents(ref readonly CommandContext context, StorageKey entry)
    {
        if (context.Session.User.MayDoAll)
            return true;
        var name = entry.Collection switch
        {
            KeyType.Hash => "hget"u8,
            KeyType.Set => "smembers"u8,
            KeyType.SortedSet => "zrange"u8,
            KeyType.List => "lrange"u8,
            KeyType.Stream => "xrange"u8,
            KeyType.Module => "dump"u8,
            KeyType.Json => "json.get"u8,
            _ => "get"u8,
        };
        var arguments = new ArgumentList();
        arguments.Add(name);
        arguments.Add(entry.Key);
        var read = context.Table.Find(name)!;
        return context.Users.FindRefusal(read, arguments.Take(0, 2), context.Session.User, entry.Database) is null;
    }
}
