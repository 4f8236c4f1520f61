namespace KvStore.Scripting.Tests;

/// <summary>
/// No script holds the store for long, or takes all memory, and the next one finds the interpreter as it was.
/// </summary>
public sealed class LimitTests : IDisposable
{
    private const string ManyTimesOne =
        "local s = string.rep('x', 1e6) local t = {} for i = 1, 3000 do t[i] = s end ";

    // Unwinding a stopped script reads the clock a few more times.
    private const int MaxChecksAfterLimit = 5;

    // Only ends a test whose script never checks the time.
    private static readonly TimeSpan HangTimeout = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan NoTimeLimit = TimeSpan.FromDays(1);

    private readonly List<IDisposable> _resources = [];
    private readonly SteppingTime _time = new();

    [Theory]
    [InlineData("while true do end")]
    [InlineData("while true do pcall(function() while true do end end) end")]
    [InlineData("local function f() return f() end f()")]
    [InlineData("while true do pcall(redis.call, 'nosuch') end")]
    [InlineData("while true do redis.call('ping') end")]
    [InlineData("while true do pcall(error) end")]
    [InlineData("xpcall(function() while true do end end, function() while true do end end)")]
    [InlineData("xpcall(redis.call, function() while true do end end)")]
    [InlineData("coroutine.wrap(function() while true do end end)()")]
    [InlineData("while true do local co = coroutine.create(function() while true do end end) coroutine.resume(co) end")]
    [InlineData("table.sort({3, 2, 1}, function() while true do end end)")]
    [InlineData("string.gsub('abc', '.', function() while true do end end)")]
    [InlineData("string.find(string.rep('a', 5000), string.rep('.-', 20) .. 'b')")]
    [InlineData("return string.match(string.rep('a', 100000), '.-.-.-.-b')")]
    [InlineData("setmetatable({}, {__gc = function() while true do end end}) while true do local t = {} end")]
    [InlineData("table.insert(setmetatable({}, {__len = function() return 1e18 end}), 1, 'x') while true do end")]
    [InlineData("while true do string.rep('x', 1e6) end")]
    [InlineData("while true do cjson.decode('[' .. string.rep('1,', 1e5) .. '1]') end")]
    [InlineData("while true do local s = '' .. {} end")]
    [InlineData("return setmetatable({}, {__index = function() while true do end end}).x")]
    [InlineData("for piece in load(function() while true do end end) do end")]
    [InlineData("local s = string.rep('a', 5e5) while true do string.find(s .. s, s .. 'ba', 1, true) end")]
    [InlineData("string.find(string.rep('a', 1e6), '%f[' .. string.rep('b', 1e6) .. ']')")]
    [InlineData("local s, t = string.rep('a', 1e6), {} for i = 1, 2e4 do t[i] = s end table.sort(t) while true do end")]
    [InlineData("local function f(n) for i = 1, 60 do if n > 0 then coroutine.wrap(f)(n - 1) end end end f(9)")]
    [InlineData("local t = {} for i = 1, 24 do t = {t, t} end return t")]
    [InlineData("local t = {} for i = 1, 30 do t = {t, t} end return cjson.encode(t)")]
    [InlineData("local t = {} for i = 1, 15 do t = {t, t, t, t, t, t} end return cmsgpack.pack(t)")]
    [InlineData("local co = coroutine.create(function() while true do end end) coroutine.resume(co) return 1")]
    [InlineData("local t = setmetatable({}, {__close = function() while true do end end}) "
        + "pcall(coroutine.wrap(function() local x <close> = t redis.call('nosuch') end)) while true do end")]
    public async Task A_script_that_does_not_end_is_ended(string script)
    {
        var store = Store(TimeSpan.FromMilliseconds(10), out _);
        // The first script also sets up the interpreter, which reads the clock.
        store.Resp("EVAL", "return 1", "0").ShouldBe(":1\r\n");
        var before = _time.Steps;
        var reply = await Task.Run(() => store.Resp("EVAL", script, "0")).WaitAsync(HangTimeout);
        (_time.Steps - before).ShouldBeLessThanOrEqualTo(10 + MaxChecksAfterLimit);
        if (!reply.StartsWith("-ERR user_script:1: attempt to concatenate a table value", StringComparison.Ordinal))
            reply.ShouldStartWith("-ERR Script stopped after 10 ms (kv.scripts.time-limit), it had written nothing");
        _time.StandsStill = true;
        store.Resp("EVAL", "return redis.call('ping')", "0").ShouldBe("+PONG\r\n");
    }

    [Fact]
    public void What_it_had_written_is_undone_and_the_answer_says_so()
    {
        var store = Store(TimeSpan.FromMilliseconds(50), out _);
        _time.StandsStill = true;
        store.Resp("EVAL", "redis.call('set', 'k', 'v') redis.log(redis.LOG_WARNING, 'go') while true do end", "0")
            .ShouldBe("-ERR Script stopped after 50 ms (kv.scripts.time-limit); the script's writes were undone\r\n");
        store.Resp("GET", "k").ShouldBe("$-1\r\n");
    }

    [Theory]
    [InlineData("pcall(redis.call, 'set', 'k', 'v')")]
    [InlineData("pcall(redis.call, 'nosuch') redis.call('set', 'k', 'v')")]
    public void Nothing_is_executed_behind_a_coroutine_that_was_ended(string next)
    {
        var store = Store(TimeSpan.FromMilliseconds(50), out _);
        var script = $"coroutine.resume(coroutine.create(function() while true do end end)) {next} return 1";
        store.Resp("EVAL", script, "0").ShouldContain("it had written nothing");
        store.Resp("EXISTS", "k").ShouldBe(":0\r\n");
    }

    [Fact]
    public void A_script_that_is_ended_between_two_strings_leaves_the_next_one_its_own()
    {
        var store = Store(TimeSpan.FromMilliseconds(10), out _);
        for (var i = 0; i < 100; i++)
        {
            // Its instructions are counted, and the number of them moves the place where it ends.
            var more = string.Concat(Enumerable.Repeat("s = s ", i % 10));
            store.Resp("EVAL", $"local s = 'x' while true do {more} local t = s .. s end", "0")
                .ShouldContain("stopped");
            store.Resp("EVAL", "return 'a' .. 2.0", "0").ShouldBe("$2\r\na2\r\n");
        }
    }

    [Theory]
    [InlineData("local s = 'x' while true do s = s .. s end")]
    [InlineData("local t = {} while true do t[#t + 1] = {} end")]
    [InlineData("return string.rep('x', 1e9)")]
    [InlineData("return string.rep('x', 1e18)")]
    [InlineData("local t = {} for i = 1, 1e9 do t[i] = i end")]
    [InlineData("local s = string.rep('x', 1e6) local t = {} while true do t[#t + 1] = s .. #t end")]
    [InlineData("return cjson.decode(string.rep('[', 900) .. string.rep('{},', 1e6))")]
    [InlineData("local s = string.rep('{},', 1e6) return cjson.decode('[' .. s .. '{}]')")]
    [InlineData("local function f() return 1 + f() end return f()")]
    [InlineData("return loadstring('return {' .. string.rep('{},', 1e6) .. '}')")]
    [InlineData("local t = {} for i = 1, 1e5 do t[i] = 'x' end return string.rep(table.concat(t), 1e5)")]
    public void Memory_has_an_end_and_the_next_script_has_all_of_it(string script)
    {
        var store = Store(NoTimeLimit, out var scripts);
        store.Resp("EVAL", script, "0").ShouldNotStartWith("+");
        scripts.InterpreterBytes.ShouldBeLessThan(4 << 20);
        store.Resp("EVAL", "local t = {} for i = 1, 1e5 do t[i] = i end return #t", "0").ShouldBe(":100000\r\n");
    }

    [Theory]
    [InlineData(ManyTimesOne + "return cjson.encode(t)")]
    [InlineData(ManyTimesOne + "return cmsgpack.pack(t)")]
    [InlineData("return #cmsgpack.unpack('\\221\\0\\16\\0\\0' .. string.rep('\\144', 2^20))")]
    [InlineData(ManyTimesOne + "return redis.call('del', unpack(t))")]
    [InlineData("return loadstring('--' .. string.rep('x', 5e6))")]
    [InlineData("return #cjson.decode('[' .. string.rep('1,', 3e6) .. '1]')")]
    public void What_functions_of_the_host_take_for_a_script_has_the_same_end(string script)
    {
        var store = Store(NoTimeLimit, out _);
        store.Resp("EVAL", script, "0").ShouldStartWith("-ERR user_script:1: not enough memory");
        store.Resp("PING").ShouldBe("+PONG\r\n");
    }

    [Fact]
    public void A_script_gets_no_more_memory_than_a_small_node_has_for_a_request()
    {
        using var scripts = Scripts.Create();
        using var store = new TestStore(settings: new() { MachineMemoryBytes = 64 << 20 }, scripts: scripts);
        store.Replica.Tick();
        const string script = "local t = {} for i = 1, ARGV[1] do t[i] = string.rep('x', 1000) .. i end return #t";

        store.Resp("EVAL", script, "0", "20000").ShouldStartWith("-ERR not enough memory (the node has ");

        store.Resp("EVAL", script, "0", "1000").ShouldBe(":1000\r\n");
    }

    [Fact]
    public void A_table_within_itself_is_answered_to_a_depth()
    {
        var store = Store(NoTimeLimit, out _);
        store.Resp("EVAL", "local a = {} a[1] = {a} return a", "0")
            .ShouldEndWith("*1\r\n-ERR reached lua stack limit\r\n");
        store.Resp("PING").ShouldBe("+PONG\r\n");
    }

    [Fact]
    public void The_scripts_that_were_not_run_for_longest_are_forgotten()
    {
        var store = Store(NoTimeLimit, out var scripts);
        for (var i = 0; i < 8; i++)
            store.Resp("EVAL", $"return {i}", "0");
        store.Resp("EVAL", "return 0", "0");
        store.Resp("EVAL", "return 8", "0");
        scripts.All.Select(static script => (char)script.Text.Span[^1]).Order().ShouldBe("02345678");
        scripts.TextBytes.ShouldBe(8 * "return 0".Length);
    }

    [Fact]
    public void Loaded_scripts_stay_until_they_alone_fill_the_memory()
    {
        var store = Store(NoTimeLimit, out var scripts);
        var loaded = Enumerable.Range(0, 20).Select(i => store.Resp("SCRIPT", "LOAD", $"return {i}")[5..45]).ToList();
        var padding = new string('x', 1 << 20);
        for (var i = 0; i < 30; i++)
            store.Resp("EVAL", $"return {i} --{(i < 20 ? "" : padding)}", "0");
        store.Resp(["SCRIPT", "EXISTS", .. loaded]).ShouldNotContain(":0");

        for (var i = 0; i < 10; i++)
            store.Resp("SCRIPT", "LOAD", $"return {i} --{padding}").ShouldStartWith("$40");
        scripts.TextBytes.ShouldBeLessThan(8 << 20);
    }

    [Fact]
    public void A_new_script_does_not_begin_a_collection()
    {
        var store = Store(NoTimeLimit, out var scripts, maxScripts: 4096);
        var collections = 0;
        for (var i = 0; i < 200; i++)
        {
            store.Resp("EVAL", "return #string.rep('x', 5000)", "0");
            var before = scripts.InterpreterBytes;
            store.Resp("EVAL", $"return {i}", "0");
            collections += scripts.InterpreterBytes < before ? 1 : 0;
        }
        collections.ShouldBeLessThan(20);
    }

    [Fact]
    public void The_text_of_an_evicted_or_flushed_script_is_compiled_again()
    {
        var store = Store(NoTimeLimit, out var scripts);
        for (var i = 0; i < 60; i++)
            store.Resp("EVAL", $"return {i % 20}", "0").ShouldBe($":{i % 20}\r\n");
        scripts.Flush();
        store.Resp("EVAL", "return 19", "0").ShouldBe(":19\r\n");
        scripts.Count.ShouldBe(1);
    }

    [Fact]
    public void Scripts_that_fill_the_interpreter_are_forgotten_too()
    {
        var store = Store(NoTimeLimit, out var scripts, maxScripts: 4096);
        for (var i = 0; i < 100; i++)
            store.Resp("EVAL", Long(i), "0").ShouldBe(":5000\r\n");
        scripts.Count.ShouldBeInRange(2, 99);
        store.Resp("EVAL", "return #string.rep('x', 3e6)", "0").ShouldBe(":3000000\r\n");
    }

    [Fact]
    public void Only_what_has_come_since_the_last_collection_is_a_reason_for_one()
    {
        var store = Store(NoTimeLimit, out var scripts, maxScripts: 4096);
        for (var i = 0; scripts.InterpreterBytes < 5 << 20; i++)
            store.Resp("SCRIPT", "LOAD", Long(i));
        store.Resp("EVAL", "return #string.rep('x', 4e6)", "0");
        var before = scripts.InterpreterBytes;
        store.Resp("EVAL", "return #string.rep('x', 1e5)", "0");
        scripts.InterpreterBytes.ShouldBeGreaterThan(before + 90_000, "it was not collected");
    }

    [Fact]
    public void What_scripts_log_has_an_end()
    {
        var logged = new List<string>();
        using var scripts = Scripts.Create(log: (_, text) => logged.Add(text));
        using var store = Scripts.Store(scripts);
        store.Resp("EVAL", ManyTimesOne + "redis.log(redis.LOG_WARNING, unpack(t))", "0").ShouldBe("$-1\r\n");
        logged.ShouldHaveSingleItem().Length.ShouldBeLessThan(100_000);
    }

    [Fact]
    public void A_concatenation_is_as_long_as_Lua_5_1_takes_it()
    {
        var store = Store(NoTimeLimit, out _);
        store.Resp("EVAL", $"local x = 4/2 return {string.Join(" .. ", Enumerable.Repeat("x", 180))}", "0")
            .ShouldBe($"$180\r\n{new string('2', 180)}\r\n");
    }

    [Fact]
    public void A_table_that_can_be_concatenated_is_collected()
    {
        var store = Store(NoTimeLimit, out var scripts);
        for (var i = 0; i < 20; i++)
        {
            store.Resp("EVAL", "for i = 1, 2e4 do setmetatable({}, {__concat = function() return i end}) end", "0")
                .ShouldBe("$-1\r\n");
        }
        scripts.InterpreterBytes.ShouldBeLessThan(6 << 20);
    }

    [Theory]
    [InlineData("redis.call('HSET', KEYS[1], 'f', ARGV[1]) return 1")]
    [InlineData("redis.call('SET', KEYS[1], ARGV[1]) return #redis.call('GET', KEYS[1]) and 1")]
    [InlineData("return #cjson.encode(ARGV[1]) and 1")]
    public void The_arguments_of_earlier_scripts_do_not_count_against_the_memory_of_the_next(string script)
    {
        var store = Store(NoTimeLimit, out _);
        for (var i = 0; i < 3; i++)
            store.Resp("EVAL", script, "1", "k", new string('x', 6 << 20)).ShouldBe(":1\r\n");
    }

    [Fact]
    public void The_arguments_of_a_script_are_freed_at_its_end()
    {
        var store = Store(NoTimeLimit, out _);
        store.Resp("EVAL", "return 1", "0", new string('x', 6 << 20), new string('y', 6 << 20)).ShouldBe(":1\r\n");

        // Lua does not collect before it refuses the buffer of a library function.
        store.Resp("EVAL", "return #string.rep('x', 6e6)", "0").ShouldBe(":6000000\r\n");
    }

    [Fact]
    public void The_garbage_of_a_script_does_not_count_against_its_commands()
    {
        const string script = "for i = 1, 5 do redis.call('SET', KEYS[1], ARGV[1] .. i) end return 1";
        Store(NoTimeLimit, out _).Resp("EVAL", script, "1", "k", new string('x', 9 << 19)).ShouldBe(":1\r\n");
    }

    public void Dispose()
    {
        foreach (var resource in _resources)
            resource.Dispose();
    }

    // A script of its own for each number.
    private static string Long(int number) =>
        $"local t = {{}} {string.Concat(Enumerable.Repeat($"t[#t + 1] = {number} ", 5000))} return #t";

    private TestStore Store(TimeSpan timeLimit, out LuaScripts scripts, int maxScripts = 8)
    {
        // A script sets the time going again by a line in the log.
        scripts = Scripts.Create(
            new ScriptSettings { TimeLimit = timeLimit, MemoryBytes = 16 << 20, MaxScripts = maxScripts },
            (_, _) => _time.StandsStill = false,
            _time);
        var store = Scripts.Store(scripts);
        _resources.AddRange([store, scripts]);
        return store;
    }
}
