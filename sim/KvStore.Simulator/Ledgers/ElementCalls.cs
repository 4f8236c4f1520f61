using KvStore.Client;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Clients.Generators;

namespace KvStore.Simulator.Ledgers;

/// <summary>Reads the unique elements of collections out of commands and replies.</summary>
internal static class ElementCalls
{
    /// <summary>Whether the elements of a key are unique.</summary>
    public static bool IsFollowed(string key) => OmissionOf(key) is null;

    /// <summary>The kind of a key whose elements are not unique; null for any other.</summary>
    public static string? OmissionOf(string key) =>
        DocumentCommands.Uses(key) ? "JSON documents"
        : ModuleCommands.Uses(key) ? "sketches and time series"
        : CompoundCommands.Uses(key) ? "keys of compound commands"
        : key.StartsWith(CollectionCommands.Mixed, StringComparison.Ordinal) ? "keys that change their type"
        : null;

    /// <summary>The elements that an operation adds if it runs.</summary>
    public static string[] Pushed(ClientOperation operation) => operation.Arguments switch
    {
        ["LPUSH" or "RPUSH" or "SADD", var key, .. var elements] when IsFollowed(key) => elements,
        ["ZADD" or "XADD", var key, .., var element] when IsFollowed(key) => [element],
        _ => [],
    };

    /// <summary>The keys that an operation may remove elements from, and how many at most.</summary>
    public static (string[] Keys, int Count) Sources(ClientOperation operation) => operation.Arguments switch
    {
        ["LPOP", var key, "2"] => ([key], 2),
        ["LPOP" or "RPOP" or "SPOP" or "ZPOPMIN" or "ZPOPMAX" or "LMOVE" or "BLMOVE", var key, ..] => ([key], 1),
        ["BLPOP" or "BRPOP" or "BZPOPMIN", .. var keys, _] => (keys, 1),
        ["XTRIM", var key, ..] => ([key], int.MaxValue),
        _ => ([], 0),
    };

    /// <summary>The elements that a successful pop, move or group read gave to its client, with their keys.</summary>
    public static IEnumerable<(string Key, string Element)> Delivered(ClientOperation operation)
    {
        if (operation.Reply is not { IsError: false, Kind: not ReplyKind.Null } reply)
            return [];
        IEnumerable<(string Key, string Element)> all = operation.Arguments switch
        {
            ["LPOP", var key, _] => reply.Items.Select(item => (key, item.ToString())),
            ["LPOP" or "RPOP" or "SPOP" or "LMOVE" or "BLMOVE", var key, ..] => [(key, reply.ToString())],
            ["ZPOPMIN" or "ZPOPMAX", var key] => reply.Items.Take(1).Select(item => (key, item.ToString())),
            ["BLPOP" or "BRPOP" or "BZPOPMIN", ..] => [(reply.Items[0].ToString(), reply.Items[1].ToString())],
            ["XREADGROUP", .., var key, _] => reply.Items[0].Items[1].Items.Select(entry => (key, ElementOf(entry))),
            _ => [],
        };
        return all.Where(static taken => IsFollowed(taken.Key));
    }

    /// <summary>The element in a stream entry of a reply.</summary>
    public static string ElementOf(Reply entry) => entry.Items[1].Items[1].ToString();
}
