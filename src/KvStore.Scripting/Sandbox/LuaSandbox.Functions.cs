using System.Text;
using KvStore.Protocol.Resp;
using KvStore.Scripting.Native;
using KvStore.Serving.Views;

namespace KvStore.Scripting.Sandbox;

/// <content>Loads libraries and calls their functions. A sandbox runs either these or scripts.</content>
internal sealed partial class LuaSandbox
{
    /// <summary>Bounds the names and descriptions of one library, which are copied out of Lua's memory.</summary>
    private const int MaxRegisteredBytes = 256 * 1024;

    // What the library that is loading has registered so far.
    private readonly Dictionary<string, LibraryFunction> _registered = new(StringComparer.OrdinalIgnoreCase);
    private long _registeredBytes;

    /// <summary>Runs a library's code, and returns its functions; or null, and a complete error line.</summary>
    public IReadOnlyList<LibraryFunction>? LoadLibrary(ReadOnlySpan<byte> body, TimeSpan limit, out string error)
    {
        if (!TryCompile(body, "@user_function"u8, out var chunk, out _, out error))
        {
            error = "ERR Error compiling function: " + error;
            return null;
        }
        List<LibraryFunction>? functions = null;
        try
        {
            error = RunLibrary(chunk, limit);
            functions = error.Length == 0 ? [.. _registered.Values] : null;
            return functions;
        }
        finally
        {
            Release(chunk);
            if (functions is null)
                _registered.Values.ToList().ForEach(function => Release(function.Handle));
            _registered.Clear();
            _registeredBytes = 0;
            SwitchGlobals(isLoading: false);
            _machine.Tidy();
        }
    }

    /// <summary>Runs a function and answers what it returns, or the error that has ended it.</summary>
    public void Run(LibraryFunction function, in ScriptCall call, ReplyWriter reply)
    {
        Stack.Cut(0);
        _machine.BeginFunction();
        Stack.PushReference(_caught);
        Stack.PushReference(function.Handle);
        var firstArgument = call.FirstKey + call.KeyCount;
        PushList(call.Arguments, call.FirstKey, call.KeyCount);
        PushList(call.Arguments, firstArgument, call.Arguments.Count - firstArgument);
        CallAndAnswer(function.Name, arguments: 2, handler: 1, call.Caller, reply);
    }

    // Returns an error line, or nothing.
    private string RunLibrary(int chunk, TimeSpan limit)
    {
        SwitchGlobals(isLoading: true);
        Stack.PushReference(_caught);
        Stack.PushReference(chunk);
        if (!_machine.Call(0, 0, handler: 1, limit))
            return "ERR Error registering functions: " + (_machine.IsStopped ? "ERR FUNCTION LOAD timeout" : Raised());
        return _registered.Count == 0 ? "ERR No functions registered" : "";
    }

    private void SwitchGlobals(bool isLoading)
    {
        Stack.Cut(0);
        Stack.PushReference(_switchGlobals);
        if (isLoading)
            Stack.PushReference(_register);
        else
            Stack.PushNil();
        if (!_machine.Call(1, 0, handler: 0, SetupLimit, isTrusted: true))
            throw new InvalidOperationException("the globals of libraries could not be switched");
    }

    // register(name, description, flags, callback): nothing, or why it is refused.
    private int Register(LuaStack stack)
    {
        var hasDescription = stack.TypeAt(2) == LuaType.String;
        _registeredBytes += (long)stack.BytesAt(1).Length + (hasDescription ? stack.BytesAt(2).Length : 0);
        if (_registeredBytes > MaxRegisteredBytes)
            return Refuse($"the names and descriptions of a library must not exceed {MaxRegisteredBytes} bytes");
        var flags = ScriptFlags.Declared;
        for (var i = 1; stack.PushAt(3, i) is var type and not LuaType.Nil; i++)
        {
            var word = type == LuaType.String ? Encoding.Latin1.GetString(stack.BytesAt(-1)) : "";
            var flag = ScriptFlagNames.Find(word.ToLowerInvariant());
            if (flag == ScriptFlags.None)
                return Refuse("unknown flag given");
            flags |= flag;
            stack.Pop();
        }
        var name = Encoding.Latin1.GetString(stack.BytesAt(1));
        if (_registered.ContainsKey(name))
            return Refuse("Function already exists in the library");
        stack.Cut(4);
        _registered[name] = new(name, hasDescription ? stack.BytesAt(2).ToArray() : null, flags, stack.TakeReference());
        return 0;

        int Refuse(string reason)
        {
            stack.Push(Encoding.ASCII.GetBytes(reason));
            return 1;
        }
    }
}
