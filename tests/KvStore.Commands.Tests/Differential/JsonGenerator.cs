namespace KvStore.Commands.Tests.Differential;

/// <summary>
/// The JSON commands as far as valkey-json and RedisJSON agree. They differ on missing keys, on the words of errors,
/// on many paths without a match, on how doubles are printed, on negative bounds, and on an empty root.
/// </summary>
internal sealed class JsonGenerator(Random random) : CommandGenerator(random)
{
    public override Step Next()
    {
        var key = Key();
        return Random.Next(20) switch
        {
            < 2 => OfRoot(["SET", key, OneOf("$", "."), Document(), .. Maybe(OneOf("NX", "XX"))]),
            2 => OfRoot("MSET", OneOf("k0", "k1"), "$", Document(), OneOf("k2", "k3"), "$", Document()),
            3 => OnType("object", ["SET", key, "$.b." + Name(), Value(1), .. Maybe(OneOf("NX", "XX"))], "$.b"),
            < 11 => Read(key),
            _ => Edit(key),
        };
    }

    public override Step ReadAll(string key) => Of("GET", key);

    private static Step Of(params string[] words) =>
        new(["JSON." + words[0], .. words[1..]]) { KeepsArguments = true, IgnoresErrorText = true };

    // valkey-json drops the deadline when it replaces the root.
    private static Step OfRoot(params string[] words) => Of(words) with
    {
        OnlyIf = peer => words.Intersect(Keys, StringComparer.Ordinal)
            .All(key => peer.Call("PTTL", key).Text is "-1" or "-2"),
    };

    private static Step OnMatch(params string[] words) => OnType(type: null, words);

    // Is sent only if the path has matches, all of the type if one is given.
    private static Step OnType(string? type, string[] words, string? path = null) => Of(words) with
    {
        OnlyIf = peer => peer.Call("JSON.TYPE", words[1], path ?? words[2]) is { IsError: false } types
            && types.Texts.Any() && types.Texts.All(found => type is null || found == type),
    };

    // valkey-json names types with simple strings.
    private static RespValue AsBulk(RespValue reply) =>
        reply with { Type = reply.Type == '+' ? '$' : reply.Type, Items = reply.Items?.Select(AsBulk).ToList() };

    private Step Read(string key) => Random.Next(7) switch
    {
        0 or 1 => OnMatch("GET", key, ReadPath()),
        2 => OnMatch("GET", key, "$." + Name(), "$..a"),
        3 => OnMatch(OneOf("TYPE", "STRLEN", "ARRLEN", "OBJLEN"), key, ReadPath()) with { Normalize = AsBulk },
        4 => OnType("object", ["OBJKEYS", key, Path()]),
        5 => OnType("object", ["MGET", key, "none", "$..a"], "$"),
        _ => OnType("array", ["ARRINDEX", key, Path(), Value(0), .. Maybe("0", Number(0, 3))]),
    };

    private Step Edit(string key) => Random.Next(10) switch
    {
        // "a" and "b" keep their types, because valkey-json cannot write through [*] of an object.
        0 => OnMatch("SET", key, OneOf("c", "$.a[*]", "$.a[-1]", "$.b.*", ".b.a", "$.a[0].b"), Value(2)),
        1 => OnMatch(OneOf("DEL", "FORGET"), key, Path()),
        2 => OnType(OneOf("array", "object"), ["CLEAR", key, Path()]),
        3 => OnMatch(OneOf("NUMINCRBY", "NUMMULTBY"), key, Path(), Number(1, 3)),
        4 => OnMatch("TOGGLE", key, Path()),
        5 => OnMatch("STRAPPEND", key, Path(), Text()),
        6 => OnMatch(["ARRAPPEND", key, Path(), .. Several(2, () => Value(1))]),
        7 => OnMatch("ARRINSERT", key, SinglePath(), Number(0, 3), Value(1)),
        8 => OnMatch(["ARRPOP", key, Path(), .. Maybe(Number(-4, 4))]),
        _ => OnMatch("ARRTRIM", key, Path(), Number(0, 3), Number(0, 4)),
    };

    private string Name() => OneOf("a", "b", "c");

    private string SinglePath() => OneOf("$.", "$.", ".", "") + OneOf(
        Name(), $"b.{Name()}", $"b['{Name()}']", $"a[{Number(-2, 3)}]", $"a[{Number(0, 1)}].{Name()}");

    private string Path() => Random.Next(3) > 0 ? SinglePath() : OneOf(
        "$.a[*]", "$.b.*", $"$.a[{Number(0, 2)}:{Number(-1, 4)}]", "$.a[::2]", "$.a[0,1]");

    private string ReadPath() => Random.Next(3) > 0 ? Path() : OneOf(
        "$", ".", "$.*", $"$..{Name()}", $"$.*.{Name()}",
        $"$.rows[?({Test()})]", $"$.rows[?({OneOf("@.n > 1 &&", "@.n == 1 ||")} {Test()})].n");

    private string Test() => $"@.n {OneOf("==", "!=", "<", "<=", ">", ">=")} {Number(0, 3)}";

    private string Document() =>
        $$"""{"a":{{ArrayOf(2)}}, "b":{{ObjectOf(2)}}, "c":{{Value(1)}}, "rows":[{"n":1},{"n":2},{"n":3}]}""";

    private string Value(int depth) => Random.Next(depth > 0 ? 6 : 3) switch
    {
        0 => Number(-2, 3),
        1 => Text(),
        2 => OneOf("true", "false", "null"),
        3 => ArrayOf(depth - 1),
        4 => ObjectOf(depth - 1),
        _ => OneOf("[]", "{}"),
    };

    private string Text() => $"\"{OneOf("", "x", "],{", "\\\"", "\\\\", "\\n", "\\u00e9", "\\ud83d\\ude00")}\"";

    private string ArrayOf(int depth) => $"[{string.Join(',', Several(4, () => Value(depth)))}]";

    private string ObjectOf(int depth)
    {
        var names = Several(4, Name).Distinct(StringComparer.Ordinal);
        return $"{{{string.Join(',', names.Select(name => $"\"{name}\":{Value(depth)}"))}}}";
    }
}
