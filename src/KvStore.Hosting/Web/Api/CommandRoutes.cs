using System.Text;
using System.Text.Json;
using KvStore.Client;
using KvStore.Hosting.Web.Access;
using Microsoft.AspNetCore.Http;

namespace KvStore.Hosting.Web.Api;

/// <summary>
/// Runs any commands, as one pipeline on a connection that ends with the request. A client cannot read between WATCH
/// and MULTI that way, so it names the keys to watch and the replies that it expects.
/// </summary>
internal static class CommandRoutes
{
    private const int MaxItems = 1000;

    public static void MapTo(ApiRouter api) => api.Map(HttpMethods.Post, "/commands", RunAsync);

    private static async Task RunAsync(ApiRequest request)
    {
        var body = await request.ReadJsonAsync();
        KvValue[][] commands = [.. Items(body, "commands", min: 1).Select(ReadCommand)];
        KvValue[] watched = [.. Items(body, "watch").Select(static key => StoreJson.ReadBytes(key, "a key"))];
        var conditions = Items(body, "expect").Select(ReadCondition).ToList();
        if (watched.Length > 0 && !commands.Any(static command => Upper(command[0]) == "EXEC"))
            throw ApiException.Invalid("watch protects only a transaction; put MULTI and EXEC around the commands");
        var store = await request.ConnectToDatabaseAsync();
        if (watched.Length > 0)
            await store.AskAsync(["WATCH", .. watched]);
        foreach (var (index, (command, expected)) in conditions.Index())
        {
            if (!IsEqual(await store.AskAsync(command), expected))
                throw new ApiException("CONFLICT", $"expect[{index}] has another reply, so the commands did not run");
        }
        var replies = await store.SendAsync(commands, ChangesLaterCommands);
        var skipped = commands.Skip(replies.Count).Select(_ =>
            new { Error = $"ERR not run, because {Upper(commands[replies.Count - 1][0])} failed" });
        await request.WriteAsync(new { Replies = replies.Cast<object>().Concat(skipped) });
    }

    // If one of these fails, later commands would run outside their transaction, database or level.
    private static bool ChangesLaterCommands(KvValue[] command) =>
        Upper(command[0]) is "MULTI" or "WATCH" or "SELECT" or "CONSISTENCY" or "SESSION";

    private static bool IsEqual(Reply reply, JsonElement expected)
    {
        try
        {
            return JsonElement.DeepEquals(JsonSerializer.SerializeToElement(reply, StoreJson.Options), expected);
        }
        catch (ArgumentOutOfRangeException)
        {
            // A number whose exponent does not fit an int.
            return false;
        }
    }

    private static IEnumerable<JsonElement> Items(JsonElement body, string name, int min = 0)
    {
        if (!body.TryGetProperty(name, out var list) && min == 0)
            return [];
        return list.ValueKind == JsonValueKind.Array && list.GetArrayLength() is var n && n >= min && n <= MaxItems
            ? list.EnumerateArray()
            : throw ApiException.Invalid($"{name} must be an array of {min} to {MaxItems} items");
    }

    private static (KvValue[] Command, JsonElement Reply) ReadCondition(JsonElement condition) =>
        condition.ValueKind == JsonValueKind.Object
        && condition.TryGetProperty("command", out var command)
        && condition.TryGetProperty("reply", out var reply)
            ? (ReadCommand(command), reply)
            : throw ApiException.Invalid("an item of expect must be an object with command and reply");

    private static KvValue[] ReadCommand(JsonElement command)
    {
        if (command.ValueKind != JsonValueKind.Array || command.GetArrayLength() == 0)
            throw ApiException.Invalid("a command must be an array of words, such as [\"GET\", \"name\"]");
        byte[][] words = [.. command.EnumerateArray().Select(static word => StoreJson.ReadBytes(word, "a word"))];
        var (name, subcommand) = (Upper(words[0]), words.Length > 1 ? Upper(words[1]) : "");
        return (name, subcommand) switch
        {
            // A login here would not be throttled.
            ("AUTH" or "HELLO" or "RESET", _) =>
                throw ApiException.Invalid($"{name} cannot be used here; log in to the web port instead"),
            ("SUBSCRIBE" or "PSUBSCRIBE" or "SSUBSCRIBE" or "UNSUBSCRIBE" or "PUNSUBSCRIBE" or "SUNSUBSCRIBE"
                or "MONITOR" or "QUIT" or "SYNC", _) or ("CLIENT", "REPLY") =>
                throw ApiException.Invalid($"{name} needs a connection that stays open; use kv"),
            _ => [.. words],
        };
    }

    private static string Upper(KvValue word) =>
        word.Length > 32 ? "" : Encoding.ASCII.GetString(word.AsMemory().Span).ToUpperInvariant();
}
