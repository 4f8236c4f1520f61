using System.Text;
using System.Text.Json;
using KvStore.Client;
using KvStore.Host.Web.Access;
using Microsoft.AspNetCore.Http;

namespace KvStore.Host.Web.Api;

/// <summary>Runs any commands, as one pipeline on a connection that ends with the request.</summary>
internal static class CommandRoutes
{
    private const int MaxCommands = 1000;

    public static void MapTo(ApiRouter api) => api.Map(HttpMethods.Post, "/commands", RunAsync);

    private static async Task RunAsync(ApiRequest request)
    {
        var body = await request.ReadJsonAsync();
        if (!body.TryGetProperty("commands", out var list)
            || list.ValueKind != JsonValueKind.Array
            || list.GetArrayLength() is 0 or > MaxCommands)
            throw ApiException.Invalid($"commands must be an array of 1 to {MaxCommands} commands");
        KvValue[][] commands = [.. list.EnumerateArray().Select(ReadCommand)];
        var store = await request.ConnectToDatabaseAsync();
        await request.WriteAsync(new { Replies = await store.SendAsync(commands) });
    }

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

    private static string Upper(byte[] word) => word.Length > 32 ? "" : Encoding.ASCII.GetString(word).ToUpperInvariant();
}
