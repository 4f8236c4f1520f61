using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using KvStore.Commands.Values;

namespace KvStore.Host.Tests.Web.Access;

/// <summary>Calls of each route, in which one value at a time is hostile.</summary>
internal sealed class HostileRequests(JsonElement api, int own, int theirs)
{
    /// <summary>The name of a string of others. Their hash has an <c>h</c> after it.</summary>
    public const string Key = "k";

    // The stored name of the key, which includes its database.
    private readonly byte[] _encoded = [0xFF, (byte)theirs, .. Encoding.ASCII.GetBytes(Key)];

    public IEnumerable<(string Method, string Path, string? Body)> All =>
        from path in api.GetProperty("paths").EnumerateObject()
        from operation in path.Value.EnumerateObject()
        where operation.Value.ValueKind == JsonValueKind.Object
        let parameters = ParametersOf(path.Value).Concat(ParametersOf(operation.Value)).ToList()
        let bodies = BodiesOf(operation.Value)
        from url in UrlsOf(path.Name[1..], parameters).Index()
        from body in url.Index < 2 ? bodies : bodies.Take(1)
        select (operation.Name.ToUpperInvariant(), url.Item, body);

    private string[] Texts => [Key, $"{Key}h", "*", $"{theirs}", $"../{Key}"];

    private IEnumerable<JsonElement> ParametersOf(JsonElement owner) =>
        owner.TryGetProperty("parameters", out var list) ? list.EnumerateArray().Select(Resolve) : [];

    private JsonElement Resolve(JsonElement node) => node.TryGetProperty("$ref", out var target)
        ? target.GetString()!.Split('/').Skip(1).Aggregate(api, static (at, name) => at.GetProperty(name))
        : node;

    // The first two have no hostile value but the key's name and the database.
    private IEnumerable<string> UrlsOf(string path, List<JsonElement> parameters)
    {
        var required = parameters.Where(static p => p.TryGetProperty("required", out _)).ToDictionary(
            static p => p.GetProperty("name").GetString()!, _ => Key, StringComparer.Ordinal);
        string[] values = [.. Texts.Select(Uri.EscapeDataString), string.Concat(_encoded.Select(b => $"%{b:X2}"))];
        var varied =
            from parameter in parameters
            from value in values
            select new Dictionary<string, string>(required, StringComparer.Ordinal)
            {
                [parameter.GetProperty("name").GetString()!] = value,
            };
        return
            from arguments in varied.Prepend(required)
            from database in (int[])[own, theirs]
            select UrlOf(path, arguments, database);
    }

    private static string UrlOf(string path, Dictionary<string, string> arguments, int database)
    {
        var query = arguments.ContainsKey("db") ? "" : $"db={database}";
        foreach (var (name, value) in arguments)
        {
            if (path.Contains($"{{{name}}}", StringComparison.Ordinal))
                path = path.Replace($"{{{name}}}", value, StringComparison.Ordinal);
            else
                query += $"&{name}={value}";
        }
        return $"{path}?{query}";
    }

    private List<string?> BodiesOf(JsonElement operation)
    {
        if (!operation.TryGetProperty("requestBody", out var body))
            return [null];
        return Resolve(body).GetProperty("content").TryGetProperty("application/json", out var json)
            ? [.. ValuesOf(json.GetProperty("schema")).Select(static value => value.ToJsonString())]
            : ["changed"];
    }

    private IEnumerable<JsonNode> ValuesOf(JsonElement schema)
    {
        if (schema.TryGetProperty("$ref", out var target))
        {
            var isCommand = target.GetString()!.EndsWith("/Command", StringComparison.Ordinal);
            return isCommand ? Commands() : [.. Texts.Select(static text => (JsonNode)text), Bytes(_encoded)];
        }
        if (schema.TryGetProperty("enum", out var choices))
            return choices.EnumerateArray().Select(static choice => (JsonNode)choice.GetString()!);
        return schema.GetProperty("type").GetString() switch
        {
            "object" => ObjectsOf(schema),
            "array" => ArraysOf([.. ValuesOf(schema.GetProperty("items"))]),
            "boolean" => [false, true],
            "integer" => [theirs, own],
            _ => ["latest", .. Texts],
        };
    }

    // Each item alone, and all in a row, so that a SELECT precedes the other commands.
    private static IEnumerable<JsonNode> ArraysOf(JsonNode[] items) =>
        items.Select(static item => new JsonArray(item.DeepClone())).Append(new JsonArray(items));

    private IEnumerable<JsonNode> ObjectsOf(JsonElement schema)
    {
        var properties = schema.GetProperty("properties");
        var required = schema.GetProperty("required").EnumerateArray().Select(static name => name.GetString()!);
        foreach (var varied in properties.EnumerateObject())
        {
            foreach (var value in ValuesOf(varied.Value))
            {
                var body = new JsonObject { [varied.Name] = value };
                foreach (var name in required.Where(name => name != varied.Name))
                    body[name] = ValuesOf(properties.GetProperty(name)).First();
                yield return body;
            }
        }
    }

    // The tests of commands try all of them. These show that the route has the user's permissions.
    private IEnumerable<JsonNode> Commands()
    {
        var staged = new ArrayBufferWriter<byte>();
        StagedCommands.WriteCount(staged, 2);
        StagedCommands.WriteWord(staged, "DEL"u8);
        StagedCommands.WriteWord(staged, Encoding.ASCII.GetBytes(Key));
        return
        [
            new JsonArray("SELECT", theirs),
            new JsonArray("GET", Key),
            new JsonArray("DEL", Key),
            new JsonArray("EVAL", $"redis.pcall('SELECT', {theirs}) return redis.call('GETDEL', '{Key}')", 0),
            new JsonArray("KVDATA", "PUBLISH", Bytes(_encoded), "COMMANDS", Bytes(staged.WrittenSpan)),
        ];
    }

    private static JsonObject Bytes(ReadOnlySpan<byte> bytes) => new() { ["base64"] = Convert.ToBase64String(bytes) };
}
