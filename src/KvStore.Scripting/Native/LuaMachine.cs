using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using KvStore.Serving.Views;

namespace KvStore.Scripting.Native;

/// <summary>
/// A function that Lua calls: its arguments are the stack; it pushes results and returns how many, or <see
/// cref="LuaMachine.Raise"/>.
/// </summary>
internal delegate int LuaFunction(LuaStack stack);

/// <summary>
/// One Lua state, with a bound on its memory and on the time of each call. Used by one thread at a time.
/// <para>
/// C raises an error by a jump to the last protected call, and .NET forbids one over frames of managed code. So no
/// managed function raises: it returns the error as its result, and has Lua call <c>lua_error</c> as the hook of that
/// very return. In the same way a script that has run for too long gets <c>lua_error</c> as the hook of its next
/// instruction, and of each one after it, so that <c>pcall</c> does not keep it alive. Each coroutine has a hook of its
/// own: one that has resumed a stopped one is stopped when it next calls the host, or at the next count of its
/// instructions. Message handlers end the hook that has raised an error; they run while Lua calls no hooks, and must be
/// short.
/// </para>
/// </summary>
internal sealed unsafe class LuaMachine : IDisposable
{
    /// <summary>What a function returns that raises the value on top of the stack.</summary>
    public const int Raise = -1;

    // Lua's own words.
    private const string NotEnoughMemory = "not enough memory";

    // How far up the functions of the sandbox are looked through for the script that called them.
    private const int MaxLevels = 32;

    private readonly List<(LuaFunction Body, bool IsHandler)> _functions = [];
    private readonly long _memoryLimit;
    private readonly LuaStateHandle _state;
    private readonly LuaMemory* _memory;

    // A reference that keeps the running coroutine from being collected while the allocator has its address.
    private readonly int _running;

    // What was in use behind the last full collection.
    private long _lastingBytes;

    /// <summary>Creates an empty state.</summary>
    /// <param name="time">Measures how long calls take.</param>
    /// <param name="memoryLimit">Bytes that the state may take while a script runs.</param>
    public LuaMachine(TimeProvider time, long memoryLimit)
    {
        Clock = new(time);
        LimitBytes = _memoryLimit = memoryLimit;
        _state = new LuaStateHandle(this);
        _memory = _state.Memory;
        Stack = new LuaStack(_state.DangerousGetHandle());
        Stack.Push(value: false);
        _running = Stack.TakeReference();
    }

    /// <summary>The stack of the main coroutine.</summary>
    public LuaStack Stack { get; }

    /// <summary>Bytes in use.</summary>
    public long MemoryBytes => _memory->Used;

    /// <summary>The limit of the current or last call. It is lower than the setting if the node lacks memory.</summary>
    public long LimitBytes { get; private set; }

    /// <inheritdoc cref="LuaMemory.Allocated"/>
    public long AllocatedBytes => _memory->Allocated;

    /// <summary>True when the last call was ended by <see cref="Stop"/>.</summary>
    public bool IsStopped { get; private set; }

    /// <summary>True when the last call or compilation has ended because there was no more memory.</summary>
    public bool IsOutOfMemory { get; private set; }

    /// <summary>
    /// Where in a script the last error was raised that a handler has seen, as <c>chunk:line</c>; empty where it is not
    /// known.
    /// </summary>
    public string ErrorPlace { get; private set; } = "";

    /// <summary>The hook that reads the clock.</summary>
    public static nint CountHook => (nint)(delegate* unmanaged[Cdecl]<nint, nint, void>)&OnInstructions;

    /// <summary>Times the current call or compilation.</summary>
    public ScriptClock Clock { get; }

    /// <inheritdoc/>
    public void Dispose() => _state.Dispose();

    /// <summary>Forgets the strings of earlier scripts. Called before the next one's arguments are pushed.</summary>
    /// <param name="textBytes">The length of its text, which bounds its constants.</param>
    public void BeginScript(int textBytes) => _memory->Interval.LongestStringBytes = textBytes;

    /// <summary>The same for a function, whose library may have kept any string that is still in memory.</summary>
    public void BeginFunction() =>
        _memory->Interval.LongestStringBytes = Math.Min(_memory->Interval.LongestStringBytes, MemoryBytes);

    /// <summary>
    /// For Lua to call around each resume: the coroutine in the first argument runs next, or else the caller does.
    /// </summary>
    public int SwitchCoroutine(LuaStack stack)
    {
        if (stack.TypeAt(1) == LuaType.Thread)
            stack.Cut(1);
        else
            LuaApi.PushThread(stack.State);
        _memory->Interval.Running = LuaApi.ToThread(stack.State, -1);
        LuaApi.RawSetAt(stack.State, LuaApi.Registry, _running);
        WatchTime(_memory->Interval.Running);
        return 0;
    }

    /// <summary>Pushes a function of the host.</summary>
    /// <param name="function">The function.</param>
    /// <param name="isHandler">True for a message handler, which is also called when the script was stopped.</param>
    public void PushFunction(LuaFunction function, bool isHandler = false)
    {
        _functions.Add((function, isHandler));
        Stack.Push((long)(_functions.Count - 1));
        LuaApi.PushFunction(Stack.State, &Invoke, 1);
    }

    /// <summary>Opens one of Lua's own libraries.</summary>
    public void Open(string name, string function)
    {
        fixed (byte* bytes = System.Text.Encoding.ASCII.GetBytes(name + "\0"))
            LuaApi.Require(Stack.State, bytes, LuaApi.Export(function), isGlobal: 1);
        Stack.Pop();
    }

    /// <summary>
    /// Compiles text and pushes the function, or a message that says what is wrong with it, and returns false.
    /// </summary>
    /// <param name="stack">The stack of the coroutine that asks.</param>
    /// <param name="source">The text.</param>
    /// <param name="name">
    /// Its name with Lua's mark in front: <c>@</c> for a file, <c>=</c> for a name that is shown as it is.
    /// </param>
    /// <exception cref="TimeoutException">The time is up.</exception>
    public bool Compile(LuaStack stack, ReadOnlySpan<byte> source, ReadOnlySpan<byte> name)
    {
        var terminated = new byte[name.Length + 1];
        name.CopyTo(terminated);
        var outer = _memory->Limit;
        _memory->Limit = _memoryLimit;
        fixed (byte* bytes = &MemoryMarshal.GetReference(source), text = terminated, mode = "t\0"u8)
        {
            var reader = new SourceReader(bytes, source.Length);
            var status = LuaApi.Load(stack.State, &SourceReader.Read, &reader, text, mode);
            _memory->Limit = outer;
            IsOutOfMemory = status == LuaApi.OutOfMemory && !reader.HasTimedOut;
            return reader.HasTimedOut ? throw new TimeoutException() : status == 0;
        }
    }

    /// <summary>
    /// Calls the function under the arguments on top of the stack. Its results take their place, or what it raised, and
    /// false is returned.
    /// </summary>
    /// <param name="arguments">How many there are.</param>
    /// <param name="results">How many are left on the stack.</param>
    /// <param name="handler">The place of the message handler; 0 for none.</param>
    /// <param name="timeLimit">How long it may run.</param>
    /// <param name="caller">The store, for a script.</param>
    /// <param name="isTrusted">True for the sandbox's own code, which must also run when the memory is full.</param>
    public bool Call(
        int arguments, int results, int handler, TimeSpan timeLimit, IScriptCaller? caller = null,
        bool isTrusted = false)
    {
        IsStopped = false;
        _memory->WasRefused = false;
        ErrorPlace = "";
        Clock.Start(timeLimit, caller);
        _memory->Interval.Running = Stack.State;
        WatchTime(Stack.State);
        LimitBytes = caller is null ? _memoryLimit : Math.Min(_memoryLimit, MemoryBytes + caller.RoomBytes);
        _memory->Limit = isTrusted ? long.MaxValue : LimitBytes;
        var status = LuaApi.Call(Stack.State, arguments, results, handler, 0, 0);
        _memory->Limit = long.MaxValue;
        _memory->Interval.Running = 0;
        Stack.Push(value: false);
        LuaApi.RawSetAt(Stack.State, LuaApi.Registry, _running);
        IsOutOfMemory = status == LuaApi.OutOfMemory;
        Clock.ThrowIfFailed();
        // A script may have caught the end of its coroutine, and have come to its own before it was stopped too.
        return status == 0 && !IsStopped;
    }

    /// <summary>Whether the last call's error is due to the memory limit, also if a coroutine passed it on.</summary>
    public bool IsLackOfMemory(string error) =>
        _memory->WasRefused && error.Contains(NotEnoughMemory, StringComparison.Ordinal);

    /// <summary>Gives back what scripts have left where that is much: the next one may be long in coming.</summary>
    public void Tidy()
    {
        _lastingBytes = Math.Min(_lastingBytes, MemoryBytes);
        if (MemoryBytes - _lastingBytes < LimitBytes / 4)
            return;
        LuaApi.Collect(Stack.State, LuaApi.CollectAll);
        _lastingBytes = MemoryBytes;
    }

    /// <summary>Throws, and so ends the script, when its time is up: for functions that take long.</summary>
    public void CheckTime()
    {
        if (Clock.MustStop())
            throw new TimeoutException();
    }

    /// <summary>
    /// Throws, and so fails the script, when it has more memory than it may: for functions that make many values.
    /// </summary>
    /// <param name="more">Bytes that the function is about to take, in Lua or in a buffer of its own.</param>
    public void CheckMemory(long more = 0)
    {
        if (_memory->Used + more <= LimitBytes)
            return;
        // As in Lua's own allocations, garbage does not count. The collection takes long, so the clock is read next.
        LuaApi.Collect(Stack.State, LuaApi.CollectAll);
        _memory->Interval.End();
        if (_memory->Used + more <= LimitBytes)
            return;
        _memory->WasRefused = true;
        throw new LuaException(NotEnoughMemory);
    }

    /// <summary>
    /// What every message handler does first: ends the hook that has raised the error, and finds out where that was.
    /// The error is the first argument.
    /// </summary>
    public void Caught(LuaStack stack)
    {
        // The count begins anew, so a loop around errors would never reach its end.
        if (!IsStopped && Clock.MustStop())
            Stop(stack.State);
        else if (!IsStopped)
            WatchTime(stack.State);
        ErrorPlace = PlaceOf(stack, out var prefix);
        if (stack.TypeAt(1) != LuaType.String || !stack.BytesAt(1).StartsWith("sandbox:"u8))
            return;
        // Raised in the sandbox for a script: the message begins with the script's line, not with ours; with none, as
        // from C, where pcall has called the function.
        var message = stack.BytesAt(1);
        var rest = message[(message.IndexOf(": "u8) + 2)..];
        stack.Push([.. Latin1(prefix), .. rest]);
        LuaApi.Rotate(stack.State, 1, 1);
        stack.Cut(1);
    }

    private static byte[] Latin1(string text) => System.Text.Encoding.Latin1.GetBytes(text);

    private void WatchTime(nint state) => _memory->Interval.Start(state, MemoryBytes);

    // "chunk:line" of the innermost function that is not the sandbox's. The prefix is "chunk:line: " when that function
    // has called the one that has raised the error.
    private static string PlaceOf(LuaStack stack, out string prefix)
    {
        prefix = "";
        var isCalledByC = false;
        for (var level = 1; level < MaxLevels; level++)
        {
            LuaApi.PushPlace(stack.State, level);
            var place = System.Text.Encoding.Latin1.GetString(stack.BytesAt(-1));
            stack.Pop();
            if (place.Length > 0 && !place.StartsWith("sandbox:", StringComparison.Ordinal))
            {
                prefix = isCalledByC ? "" : place;
                return place[..^2];
            }
            isCalledByC |= level > 1 && place.Length == 0;
        }
        return "";
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void OnInstructions(nint state, nint activation)
    {
        var machine = LuaStateHandle.MachineOf(state);
        if (machine.IsStopped || machine.Clock.MustStop())
            machine.Stop(state);
        else if (machine._memory->Interval.HasEnded)
            machine.WatchTime(state);
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Invoke(nint state) => LuaStateHandle.MachineOf(state).Invoke(new LuaStack(state));

    private int Invoke(LuaStack stack)
    {
        stack.TryInteger(LuaApi.Registry - 1, out var index);
        var (function, isHandler) = _functions[(int)index];
        if (!isHandler && (IsStopped || Clock.MustStop()))
        {
            Stop(stack.State);
            return 0;
        }
        // A refusal of memory would raise an error here, over frames of managed code. What is over the limit shows at
        // the next allocation of the script.
        var outer = _memory->Limit;
        _memory->Limit = long.MaxValue;
        int results;
        try
        {
            results = function(stack);
        }
        catch (Exception error) when (error is LuaException or OutOfMemoryException)
        {
            // The buffer that did not fit is a script's.
            _memory->WasRefused |= error is OutOfMemoryException;
            stack.Push(Latin1($"sandbox: {(error as LuaException)?.Message ?? NotEnoughMemory}"));
            results = Raise;
        }
        catch (TimeoutException)
        {
            Stop(stack.State);
            results = 0;
        }
        catch (Exception error)
        {
            // The store has to see it, and the script must not: it ends, and Call throws this again.
            Clock.Failure = error;
            Stop(stack.State);
            results = 0;
        }
        _memory->Limit = outer;
        if (results != Raise)
            return results;
        if (!IsStopped)
            LuaApi.SetHook(stack.State, LuaApi.Raise, LuaApi.OnReturn, 0);
        return 1;
    }

    private void Stop(nint state)
    {
        IsStopped = true;
        LuaApi.SetHook(state, LuaApi.Raise, LuaApi.OnCount, 1);
    }
}
