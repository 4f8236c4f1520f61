namespace KvStore.Scripting.Tests;

/// <summary>
/// Long work in C functions and in single instructions counts against the time limit. The clock advances only when it
/// is read, and each script here is finite: one that finishes has done its work without reading the clock enough.
/// </summary>
public sealed class SlowInstructionTests : IDisposable
{
    private const string Stopped = "-ERR Script stopped after 10 ms (kv.scripts.time-limit)";
    private const string Comparisons = "for i = 1, 200 do local b = s < s end ";

    private readonly SteppingTime _time = new() { StandsStill = true };
    private readonly LuaScripts _scripts;
    private readonly TestStore _store;

    public SlowInstructionTests()
    {
        // A script starts the clock by logging, once its data is ready.
        _scripts = Scripts.Create(
            new ScriptSettings { TimeLimit = TimeSpan.FromMilliseconds(10), MemoryBytes = 32 << 20 },
            (_, _) => _time.StandsStill = false,
            _time);
        _store = Scripts.Store(_scripts);
    }

    public void Dispose()
    {
        _store.Dispose();
        _scripts.Dispose();
    }

    [Theory]
    [InlineData("", "local s = string.rep('x', 4e6) " + Comparisons)]
    [InlineData("", "local s = 'x' for i = 1, 22 do s = s .. s end " + Comparisons)]
    [InlineData("", "coroutine.wrap(function() local s = string.rep('x', 4e6) " + Comparisons + "end)()")]
    [InlineData("", "local s = coroutine.wrap(string.rep)('x', 4e6) " + Comparisons)]
    [InlineData(
        "local s local f = coroutine.wrap(function() coroutine.yield() " + Comparisons + "end) f()",
        "s = string.rep('x', 4e6) f()")]
    [InlineData("local t = {} for i = 1, 1e6 do t[i] = i end", "for i = 1, 100 do next(t) next(t) next(t) end")]
    [InlineData("local t = {} for i = 1, 1000 do t[i] = i end", "table.sort(t, rawequal)")]
    [InlineData("local t = setmetatable({}, {__index = rawequal})", "unpack(t, 1, 7000)")]
    [InlineData("local t = setmetatable({}, {__index = type})", "table.sort({t, t}, function() unpack(t, 1, 1e4) end)")]
    [InlineData("local t = setmetatable({}, {__len = function() for i = 1, 1e6 do end end})", "local n = #t")]
    [InlineData("local t = setmetatable({}, {__pairs = function() for i = 1, 1e6 do end end})", "pairs(t)")]
    [InlineData("local t = setmetatable({}, {__lt = function() for i = 1, 1e6 do end end})", "local b = t < 5")]
    public void Slow_work_is_stopped(string setup, string work) =>
        _store.Resp("EVAL", $"{setup} redis.log(redis.LOG_DEBUG, 'go') {work} return 1", "0").ShouldStartWith(Stopped);

    [Fact]
    public void Long_arguments_and_constants_count_as_long_strings()
    {
        var text = new string('x', 4_000_000);
        const string start = "redis.log(redis.LOG_DEBUG, 'go') ";
        _store.Resp("EVAL", start + "local s = ARGV[1] " + Comparisons, "0", text).ShouldStartWith(Stopped);
        _time.StandsStill = true;
        _store.Resp("EVAL", $"{start} local s = '{text}' {Comparisons}", "0").ShouldStartWith(Stopped);
    }

    [Fact]
    public void The_next_script_is_checked_at_the_normal_interval()
    {
        // Above a quarter of the memory, so it is collected. Garbage would shorten the interval too.
        _store.Resp("EVAL", "return #string.rep('x', 9e6)", "0").ShouldBe(":9000000\r\n");
        _store.Resp("EVAL", "redis.log(redis.LOG_DEBUG, 'go') for i = 1, 2000 do end return 1", "0")
            .ShouldBe(":1\r\n");
    }

    [Fact]
    public void A_call_handler_that_is_no_function_is_refused_at_once() =>
        _store.Resp("EVAL", "local t = setmetatable({}, {__call = setmetatable({}, {__call = type})}) return t()", "0")
            .ShouldStartWith("-ERR user_script:1: attempt to call a table value");

    [Fact]
    public void A_long_compilation_is_stopped()
    {
        var text = "local a if a then " + string.Concat(Enumerable.Repeat("elseif a then ", 5000)) + "end";
        _store.Resp("EVAL", "redis.log(redis.LOG_DEBUG, 'go') return type(loadstring(ARGV[1]))", "0", text)
            .ShouldStartWith(Stopped);
        _store.Resp("SCRIPT", "LOAD", text)
            .ShouldBe("-ERR Error compiling script (new function): stopped after 10 ms (kv.scripts.time-limit)\r\n");
        _time.StandsStill = true;
        _store.Resp("EVAL", text + " return 1", "0").ShouldBe(":1\r\n");
    }
}
