using System.Runtime.Loader;
using KvStore.Serving.Views;

namespace KvStore.Scripting.Tests;

public sealed class EnvironmentTests
{
    [Theory]
    [InlineData("_ENV = setmetatable({n = (rawget(_ENV, 'n') or 0) + 1}, {__index = _G}) return n")]
    [InlineData("local n = rawget(_ENV, 'n') or 0 local function f() _ENV = {n = n + 1} end f() return _ENV.n")]
    public void An_assignment_to_ENV_ends_with_the_run(string script)
    {
        using var scripts = Scripts.Create();
        using var store = Scripts.Store(scripts);
        store.Resp("EVAL", script, "0").ShouldBe(":1\r\n");
        store.Resp("EVAL", script, "0").ShouldBe(":1\r\n");
    }

    [Theory]
    [InlineData("_ENV = {string.rep('x', 6e6)}")]
    [InlineData("local mt = {string.rep('x', 6e6)} mt.self = setmetatable({}, mt)")]
    [InlineData("coroutine.wrap(function() local s = string.rep('x', 6e6) coroutine.yield() end)()")]
    public void A_script_keeps_no_memory_after_its_run(string script)
    {
        using var scripts = Scripts.Create(new ScriptSettings { MemoryBytes = 16 << 20 });
        using var store = Scripts.Store(scripts);
        store.Resp("EVAL", script, "0").ShouldBe("$-1\r\n");
        scripts.InterpreterBytes.ShouldBeLessThan(1 << 20);
    }

    [Fact]
    public void Without_the_Lua_library_scripts_are_refused_and_other_commands_work()
    {
        var assembly = new WithoutNativeLibraries().LoadFromAssemblyPath(typeof(LuaScripts).Assembly.Location);
        var settings = Activator.CreateInstance(assembly.GetType(typeof(ScriptSettings).FullName!)!);
        var scripts = (IScripts)Activator.CreateInstance(
            assembly.GetType(typeof(LuaScripts).FullName!)!, settings, new SteppingTime(), 7UL, null)!;
        using var store = new TestStore(scripts: scripts);
        var reply = store.Resp("EVAL", "return 1", "0");
        reply.ShouldStartWith("-ERR scripts are not available");
        reply.ShouldContain("Alpine");
        store.Resp("SCRIPT", "LOAD", "return 1").ShouldBe(reply);
        store.Resp("PING").ShouldBe("+PONG\r\n");
    }

    private sealed class WithoutNativeLibraries : AssemblyLoadContext
    {
        protected override nint LoadUnmanagedDll(string unmanagedDllName) =>
            throw new DllNotFoundException(unmanagedDllName);
    }
}
