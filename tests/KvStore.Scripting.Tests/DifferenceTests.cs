namespace KvStore.Scripting.Tests;

/// <summary>What scripts can rely on here although Redis 7.0 answers otherwise.</summary>
public sealed class DifferenceTests
{
    [Theory]
    [InlineData("math.ceil(-0.3)")]
    [InlineData("math.floor(-0.0)")]
    [InlineData("(math.modf(-0.3))")]
    [InlineData("math.fmod(-4, 2)")]
    public void Rounding_gives_no_negative_zero(string zero) =>
        Evaluate($"return {{redis.call('INCRBY', 'n', {zero}), {zero} .. ''}}").ShouldBe("*2\r\n:0\r\n$1\r\n0\r\n");

    [Fact]
    public void The_os_library_has_only_a_clock_in_seconds()
    {
        using var scripts = Scripts.Create(time: new SteppingTime());
        using var store = Scripts.Store(scripts);
        const string script = """
            local start = os.clock()
            local seconds = os.clock() - start
            return {seconds > 0 and seconds < 0.1, (next(os)), (next(os, 'clock'))}
            """;

        store.Resp("EVAL", script, "0").ShouldBe("*2\r\n:1\r\n$5\r\nclock\r\n");
    }

    [Theory]
    [InlineData("true", "cjson.decode('[[],{}]')", "[[],{}]")]
    [InlineData("false", "cjson.decode('[[],{}]')", "[{},{}]")]
    [InlineData("true", "setmetatable({1, a = 2}, getmetatable(cjson.decode('[]')))", "[1]")]
    [InlineData("true", "getmetatable(cjson.decode('[]')).__is_cjson_array", "true")]
    [InlineData("true", "(pcall(function() getmetatable(cjson.decode('[]')).__is_cjson_array = 1 end))", "false")]
    [InlineData("", "setmetatable({}, {__is_cjson_array = true})", "[]")]
    [InlineData("", "setmetatable({}, {__is_cjson_array = false})", "{}")]
    public void A_metatable_marks_an_array_as_in_Redis_8(string setting, string value, string json) =>
        Evaluate($"cjson.decode_array_with_array_mt({setting}) return cjson.encode({value})")
            .ShouldBe($"${json.Length}\r\n{json}\r\n");

    [Fact]
    public void A_command_gets_a_negative_zero_as_zero() =>
        Evaluate("return redis.call('INCRBY', 'n', -math.floor(0.3))").ShouldBe(":0\r\n");

    [Theory]
    [InlineData("math.abs(-n)", "9007199254740993")]
    [InlineData("math.floor(n)", "9007199254740993")]
    [InlineData("math.ceil(-n)", "-9007199254740993")]
    [InlineData("math.max(1.5, n)", "9007199254740993")]
    [InlineData("math.min(n, 1e18)", "9007199254740993")]
    [InlineData("(math.modf(n))", "9007199254740993")]
    [InlineData("math.fmod(n, 10)", "3")]
    public void Integers_above_2_to_the_53_stay_exact(string expression, string result) =>
        Evaluate($"local n = redis.call('INCRBY', 'n', '9007199254740993') return {expression}")
            .ShouldBe($":{result}\r\n");

    [Theory]
    [InlineData("{__len = function() return 5 end}", "return #t", ":5")]
    [InlineData("{__len = {}}", "return #t", ":2")]
    [InlineData("{__len = function() return 1e9 end}", "table.sort(t) return table.concat(t)", "$2\r\n12")]
    [InlineData("{__pairs = function() return next, {7} end}", "for _, v in pairs(t) do return v end", ":7")]
    [InlineData("{}", "for _, v in pairs(t) do return v end", ":2")]
    [InlineData("{__lt = function(a, b) return b == 5 end}", "return t < 5 and not (5 < t) and 5 >= t", ":1")]
    [InlineData("{__le = function(a, b) return a == 5 end}", "return 5 <= t", ":1")]
    public void Metatables_apply_to_length_pairs_and_mixed_comparisons(string metatable, string use, string reply) =>
        Evaluate($"local t = setmetatable({{2, 1}}, {metatable}) {use}").ShouldBe(reply + "\r\n");

    private static string Evaluate(string script)
    {
        using var scripts = Scripts.Create();
        using var store = Scripts.Store(scripts);
        return store.Resp("EVAL", script, "0");
    }
}
