using System.Text;
using System.Text.Json;
using KvStore.Client;
using KvStore.Host.Web.Access;
using Microsoft.AspNetCore.Http;

namespace KvStore.Host.Web.Api;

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
        var store = await request.ConnectToDatabaseAsync();
        if (watched.Length > 0)
            await store.AskAsync(["WATCH", .. watched]);
        foreach (var (index, (command, expected)) in conditions.Index())
        {
            var reply = JsonSerializer.SerializeToElement(await store.AskAsync(command), StoreJson.Options);
            if (!JsonElement.DeepEquals(reply, expected))
                throw new ApiException("CONFLICT", $"expect[{index}] has another reply, so the commands did not run");
        }
        await request.WriteAsync(new { Replies = await store.SendAsync(commands) });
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
                or "MONITOR" or "QUIT", _) or ("CLIENT", "REPLY") =>
                throw ApiException.Invalid($"{name} needs a connection that stays open; use kv"),
            _ => [.. words],
        };
    }

    private static string Upper(byte[] word) =>
        word.Length > 32 ? "" : Encoding.ASCII.GetString(word).ToUpperInvariant();
}
