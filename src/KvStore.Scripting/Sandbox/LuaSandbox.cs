using System.Text;
using KvStore.Protocol.Resp;
using KvStore.Scripting.Json;
using KvStore.Scripting.MessagePack;
using KvStore.Scripting.Native;
using KvStore.Scripting.Patterns;
using KvStore.Scripting.Values;
using KvStore.Serving.Views;

namespace KvStore.Scripting.Sandbox;

/// <summary>
/// A Lua state with the globals of Redis's scripts, as the files beside this one make them, and what runs scripts in
/// it.
/// </summary>
internal sealed partial class LuaSandbox : IDisposable
{
    private static readonly TimeSpan SetupLimit = TimeSpan.FromMinutes(1);

    private readonly ScriptSettings _settings;
    private readonly LuaMachine _machine;
    private readonly RedisFunctions _redis;
    private readonly Action _checkTime;
    private readonly int _globals;
    private readonly int _caught;
    private readonly int _switchGlobals;
    private readonly int _register;

    // References to the two names, which each run would otherwise hash again.
    private readonly int _keysName;
    private readonly int _argumentsName;

    /// <summary>Makes one.</summary>
    /// <param name="settings">What scripts may cost.</param>
    /// <param name="time">Measures them.</param>
    /// <param name="seed">Where <c>math.random</c> begins.</param>
    /// <param name="log">Gets what scripts log.</param>
    public LuaSandbox(ScriptSettings settings, TimeProvider time, ulong seed, Action<int, string> log)
    {
        _settings = settings;
        _machine = new LuaMachine(time, settings.MemoryBytes);
        _redis = new RedisFunctions(log, _machine);
        _checkTime = _machine.CheckTime;
        _machine.Open("_G", "luaopen_base");
        foreach (var name in (string[])["table", "string", "math", "coroutine", "debug"])
            _machine.Open(name, "luaopen_" + name);
        Stack.Push("Sandbox"u8);
        Include(Stack);
        PushHost(seed);
        if (!_machine.Call(1, 3, handler: 0, SetupLimit))
            throw new InvalidOperationException(Encoding.Latin1.GetString(Stack.BytesAt(-1)));
        _switchGlobals = Stack.TakeReference();
        // Chunks that are compiled from here on see the second result as their globals.
        LuaApi.RawSetAt(Stack.State, LuaApi.Registry, LuaApi.GlobalsReference);
        _globals = Stack.TakeReference();
        _machine.PushFunction(Caught, isHandler: true);
        _caught = Stack.TakeReference();
        _machine.PushFunction(Register);
        _register = Stack.TakeReference();
        Stack.Push("KEYS"u8);
        _keysName = Stack.TakeReference();
        Stack.Push("ARGV"u8);
        _argumentsName = Stack.TakeReference();
    }

    /// <summary>Bytes that the state takes.</summary>
    public long MemoryBytes => _machine.MemoryBytes;

    private LuaStack Stack => _machine.Stack;

    private string OutOfMemory => _machine.LimitBytes < _settings.MemoryBytes
        ? $"ERR not enough memory (the node has {_machine.LimitBytes} bytes for scripts)"
        : $"ERR not enough memory (kv.scripts.memory is {_settings.MemoryBytes} bytes)";

    /// <inheritdoc/>
    public void Dispose() => _machine.Dispose();

    /// <summary>True when the last script was not compiled, or was ended, because there was no more memory.</summary>
    public bool IsOutOfMemory => _machine.IsOutOfMemory;

    /// <summary>Compiles a script; false, and what is wrong with it, when it is none.</summary>
    /// <param name="text">The script, without its header.</param>
    /// <param name="chunk">Its name in errors.</param>
    /// <param name="function">The reference to the function.</param>
    /// <param name="size">Bytes that the function takes, and what its compilation leaves to the collector.</param>
    /// <param name="error">What is wrong.</param>
    public bool TryCompile(
        ReadOnlySpan<byte> text, ReadOnlySpan<byte> chunk, out int function, out long size, out string error)
    {
        Stack.Cut(0);
        (function, error) = (0, "");
        // The collector keeps running: restarting it would begin a collection for each new script.
        var before = _machine.AllocatedBytes;
        var isCompiled = false;
        _machine.Clock.Start(_settings.TimeLimit);
        try
        {
            isCompiled = _machine.Compile(Stack, SourceTranslator.Translate(text), chunk);
            if (isCompiled)
                function = Stack.TakeReference();
            else
                error = ErrorText.OfCompiler(Stack.BytesAt(-1));
        }
        catch (TimeoutException)
        {
            error = $"stopped after {_settings.TimeLimit.TotalMilliseconds:0} ms (kv.scripts.time-limit)";
        }
        size = Math.Max(_machine.AllocatedBytes - before, text.Length);
        return isCompiled;
    }

    /// <summary>Forgets a compiled script.</summary>
    public void Release(int function) => LuaApi.Release(Stack.State, LuaApi.Registry, function);

    /// <summary>Runs a script and answers what it returns, or the error that has ended it.</summary>
    public void Run(CompiledScript script, in ScriptCall call, ReplyWriter reply)
    {
        Stack.Cut(0);
        _machine.BeginScript(script.Text.Length);
        Stack.PushReference(_globals);
        var firstArgument = call.FirstKey + call.KeyCount;
        SetList(_keysName, call.Arguments, call.FirstKey, call.KeyCount);
        SetList(_argumentsName, call.Arguments, firstArgument, call.Arguments.Count - firstArgument);
        Stack.PushReference(_caught);
        Stack.PushReference(script.Function);
        CallAndAnswer(script.Digest, arguments: 0, handler: 2, call.Caller, reply);
    }

    private void CallAndAnswer(string name, int arguments, int handler, IScriptCaller caller, ReplyWriter reply)
    {
        _redis.Caller = caller;
        if (!_machine.Call(arguments, 1, handler, _settings.TimeLimit, caller))
            reply.Error(Failure(name, caller));
        else
            Answer(caller, reply);
        Stack.Cut(0);
        // Otherwise the arguments would outlast this collection, and take the room of the next script's buffers.
        Stack.PushReference(_globals);
        ClearList(_keysName);
        ClearList(_argumentsName);
        Stack.Pop();
        _machine.Tidy();
    }

    private void ClearList(int name)
    {
        Stack.PushReference(name);
        Stack.PushNil();
        LuaApi.RawSet(Stack.State, -3);
    }

    // A few tables that hold each other many times make a reply of any length: the script's time goes on.
    private void Answer(IScriptCaller caller, ReplyWriter reply)
    {
        try
        {
            LuaToReply.Write(Stack, reply, caller.RespVersion, _checkTime);
        }
        catch (TimeoutException)
        {
            _machine.Clock.ThrowIfFailed();
            reply.Rollback();
            reply.Error(Stop(caller));
        }
    }

    // Stores a new list in the table on top of the stack.
    private void SetList(int name, RequestArguments arguments, int first, int count)
    {
        Stack.PushReference(name);
        PushList(arguments, first, count);
        LuaApi.RawSet(Stack.State, -3);
    }

    private void PushList(RequestArguments arguments, int first, int count)
    {
        Stack.PushTable(count, 0);
        for (var i = 0; i < count; i++)
        {
            Stack.Push(arguments[first + i]);
            Stack.SetAt(i + 1);
        }
    }

    private string Failure(string name, IScriptCaller caller)
    {
        var what = _machine.IsStopped ? Stop(caller) : Raised();
        if (_machine.IsOutOfMemory || _machine.IsLackOfMemory(what))
            caller.ExceedLimit(OutOfMemory);
        return _machine.ErrorPlace.Length > 0 ? $"{what} script: {name}, on @{_machine.ErrorPlace}." : what;
    }

    private string Raised() => _machine.IsOutOfMemory ? OutOfMemory : ErrorText.OfRaised(Stack);

    private string Stop(IScriptCaller caller)
    {
        var error = _machine.Clock.IsKilled
            ? "ERR Script killed by user with SCRIPT KILL..."
            : $"ERR Script stopped after {_settings.TimeLimit.TotalMilliseconds:0} ms (kv.scripts.time-limit)";
        caller.ExceedLimit(error);
        return caller.HasWritten || _machine.Clock.IsKilled ? error : error + ", it had written nothing";
    }

    // The table that Sandbox.lua gets.
    private void PushHost(ulong seed)
    {
        Stack.PushTable(0, 12);
        var json = new JsonLibrary(_machine);
        json.Push();
        Stack.SetField("cjson"u8);
        new MessagePackLibrary(_machine).Push();
        Stack.SetField("cmsgpack"u8);
        Stack.Push((long)(seed & 0xFFFF_FFFF_FFFF));
        Stack.SetField("seed"u8);
        Add("defineArrayMark"u8, json.ArrayMark.Define);
        Add("clock"u8, _machine.Clock.PushSeconds);
        Add("include"u8, Include);
        Add("search"u8, Search);
        Add("load"u8, Load);
        Add("switch"u8, _machine.SwitchCoroutine);
        Add("caught"u8, Caught, isHandler: true);
        Add("caughtText"u8, CaughtText, isHandler: true);
        Add("call"u8, _redis.Call);
        Add("pcall"u8, _redis.ProtectedCall);
        Add("ask"u8, _redis.Ask);
        Add("log"u8, _redis.Log);
        Add("setresp"u8, _redis.SetResp);
        Add("sha1hex"u8, RedisFunctions.Digest);
    }

    private void Add(ReadOnlySpan<byte> name, LuaFunction function, bool isHandler = false)
    {
        _machine.PushFunction(function, isHandler);
        Stack.SetField(name);
    }

    // include(name): the function that a file beside this one is, or one of its libraries.
    private int Include(LuaStack stack)
    {
        var name = $"KvStore.Scripting.{Encoding.ASCII.GetString(stack.BytesAt(1))}.lua";
        using var stream = typeof(LuaSandbox).Assembly.GetManifestResourceStream(name)!;
        var text = new byte[stream.Length];
        stream.ReadExactly(text);
        return _machine.Compile(stack, text, "=sandbox"u8)
            ? 1
            : throw new InvalidOperationException(Encoding.Latin1.GetString(stack.BytesAt(-1)));
    }

    private int Caught(LuaStack stack)
    {
        _machine.Caught(stack);
        if (stack.TypeAt(1) == LuaType.String && ErrorText.OfScript(stack.BytesAt(1)) is { } old)
            stack.Push(old);
        return 1;
    }

    // What pcall gives to scripts is the message alone, as it was before errors had fields.
    private int CaughtText(LuaStack stack)
    {
        Caught(stack);
        if (stack.TypeAt(-1) == LuaType.Table && stack.PushField(-1, "err"u8) != LuaType.String)
            stack.Pop();
        return 1;
    }

    private int Load(LuaStack stack)
    {
        if (stack.TypeAt(1) != LuaType.String)
            throw new LuaException("bad argument #1 to 'loadstring' (string expected)");
        // The translator takes a few times the text.
        _machine.CheckMemory(4L * stack.BytesAt(1).Length);
        // A chunk without a name is called by its text.
        var name = stack.TypeAt(2) == LuaType.String ? stack.BytesAt(2) : stack.BytesAt(1);
        if (_machine.Compile(stack, SourceTranslator.Translate(stack.BytesAt(1), isLoaded: true), name))
            return 1;
        var error = Encoding.Latin1.GetBytes(ErrorText.OfCompiler(stack.BytesAt(-1)));
        stack.PushNil();
        stack.Push(error);
        return 2;
    }

    // search(text, pattern, from, isLiteral, isPlain): the places of the first and the last byte of a match, then its
    // captures; or nil. Literal is a "^" at the beginning, plain the whole pattern.
    private int Search(LuaStack stack)
    {
        var text = stack.BytesAt(1);
        var matcher = new PatternMatcher(text, stack.BytesAt(2), _checkTime);
        stack.TryInteger(3, out var from);
        var start = stack.IsTrue(5)
            ? matcher.SearchPlain((int)from - 1, out var end)
            : matcher.Search((int)from - 1, isAnchored: !stack.IsTrue(4), out end);
        if (start < 0)
        {
            stack.PushNil();
            return 1;
        }
        stack.MakeRoom(PatternMatcher.MaxCaptures + 2);
        stack.Push((long)(start + 1));
        stack.Push((long)end);
        for (var i = 0; i < matcher.CaptureCount; i++)
        {
            var (at, length) = matcher.Capture(i);
            if (length < 0)
                stack.Push((long)(at + 1));
            else
                stack.Push(text.Slice(at, length));
        }
        return matcher.CaptureCount + 2;
    }
}
