namespace KvStore.Scripting.Tests;

/// <summary><c>cmsgpack</c> on any input. <c>Redis/packing.txt</c> compares its results with Redis's.</summary>
public sealed class MessagePackTests : IDisposable
{
    // Packing fixes the form of each value, so a second round trip must keep the length.
    private const string RoundTrip = """
        local function repack(bytes) return cmsgpack.pack(0, cmsgpack.unpack(bytes)):sub(2) end
        local isRead, once = pcall(repack, ARGV[1])
        if not isRead then return once end
        local twice = repack(once)
        return #repack(twice) == #twice and 'stable' or 'changed'
        """;

    private static readonly string[] Outcomes =
        ["stable", "Missing bytes in input.", "Bad data format in input.", "table index is NaN"];

    private readonly LuaScripts _scripts = Scripts.Create();
    private readonly TestStore _store;

    public MessagePackTests() => _store = Scripts.Store(_scripts);

    public void Dispose()
    {
        _store.Dispose();
        _scripts.Dispose();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Random_bytes_are_read_or_refused(int seed)
    {
        var (random, seen) = (new Random(seed), new HashSet<string>());
        for (var run = 0; run < 5_000; run++)
        {
            var bytes = string.Concat(Enumerable.Range(0, random.Next(24)).Select(_ => (char)NextByte(random)));

            var reply = _store.Resp("EVAL", RoundTrip, "0", bytes);

            seen.Add(Array.Find(Outcomes, reply.Contains).ShouldNotBeNull($"run {run}: {reply}"));
        }
        seen.Count.ShouldBeGreaterThanOrEqualTo(3);
    }

    [Theory]
    [InlineData("string.rep('\\145', 1e6)", "stack overflow")]
    [InlineData("string.rep('\\192', 2e6)", "stack overflow")]
    [InlineData("'\\221\\255\\255\\255\\255'", "Missing bytes in input.")]
    [InlineData("'\\219\\255\\255\\255\\255'", "Missing bytes in input.")]
    [InlineData("'\\129\\202\\127\\192\\0\\0\\1'", "table index is NaN")]
    [InlineData("{}", "bad argument #1 (string expected, got table)")]
    public void Input_that_Lua_cannot_hold_is_an_error_of_the_script(string input, string error)
    {
        _store.Resp("EVAL", $"return cmsgpack.unpack({input})", "0").ShouldStartWith($"-ERR user_script:1: {error}");
        _store.Resp("EVAL", "return cmsgpack.unpack('\\7')", "0").ShouldBe(":7\r\n");
    }

    [Theory]
    [InlineData("string.rep('x', 70000)", "#value")]
    [InlineData("{string.rep('x', 70000):byte(1, 7000)}", "#value * 10")]
    public void Long_values_survive_a_round_trip(string value, string size) =>
        _store.Resp("EVAL", $"local value = cmsgpack.unpack(cmsgpack.pack({value})) return {size}", "0")
            .ShouldBe(":70000\r\n");

    // Small numbers make lengths that the input can satisfy.
    private static int NextByte(Random random) => random.Next(4) switch
    {
        0 => random.Next(4),
        1 => 0x80 + (0x10 * random.Next(3)) + random.Next(4),
        2 => random.Next(0xC0, 0xE0),
        _ => random.Next(256),
    };
}
