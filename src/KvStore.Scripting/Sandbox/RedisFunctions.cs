using System.Security.Cryptography;
using System.Text;
using KvStore.Protocol.Resp;
using KvStore.Scripting.Native;
using KvStore.Scripting.Values;
using KvStore.Serving.Views;

namespace KvStore.Scripting.Sandbox;

/// <summary>
/// The functions of <c>redis</c> that need the store: <c>call</c>, <c>pcall</c>, <c>log</c>, <c>setresp</c>, and
/// <c>sha1hex</c>.
/// </summary>
/// <param name="log">
/// Gets what scripts log: Redis's level, from 0 for debugging to 3 for warnings, and the text.
/// </param>
/// <param name="machine">Bounds what arguments may take: many of them may be one string.</param>
internal sealed class RedisFunctions(Action<int, string> log, LuaMachine machine)
{
    // What stays for the next call.
    private const int RetainedBytes = 64 * 1024;

    // Of a line of the log; Redis's own lines end at 1 KB.
    private const int MaxLogBytes = 16 * 1024;

    private readonly ArgumentList _arguments = new();

    /// <summary>The store; set while a script runs.</summary>
    public IScriptCaller? Caller { get; set; }

    /// <summary><c>redis.call</c>: an error of the command is raised.</summary>
    public int Call(LuaStack stack) => Execute(stack) ? 1 : LuaMachine.Raise;

    /// <summary><c>redis.pcall</c>: it is returned.</summary>
    public int ProtectedCall(LuaStack stack)
    {
        Execute(stack);
        return 1;
    }

    /// <summary>Whether the client may execute a command: 1 or 0.</summary>
    public int Ask(LuaStack stack) => Execute(stack, asks: true) ? 1 : LuaMachine.Raise;

    /// <summary><c>redis.sha1hex</c>.</summary>
    public static int Digest(LuaStack stack)
    {
        if (stack.Top != 1)
            return Fail(stack, "wrong number of arguments");
        Span<byte> number = stackalloc byte[LuaNumber.MaxLength];
        Span<byte> hash = stackalloc byte[SHA1.HashSizeInBytes];
        SHA1.HashData(TextAt(stack, 1, number, LuaNumber.TextDigits), hash);
        Span<byte> digits = stackalloc byte[2 * SHA1.HashSizeInBytes];
        Convert.TryToHexStringLower(hash, digits, out _);
        stack.Push(digits);
        return 1;
    }

    /// <summary><c>redis.setresp</c>.</summary>
    public int SetResp(LuaStack stack)
    {
        if (stack.Top != 1)
            return Fail(stack, "redis.setresp() requires one argument.");
        var version = (int)stack.NumberAt(1);
        if (version is not (2 or 3))
            return Fail(stack, "RESP version must be 2 or 3.");
        Caller!.RespVersion = version;
        return 0;
    }

    /// <summary><c>redis.log</c>.</summary>
    public int Log(LuaStack stack)
    {
        if (stack.Top < 2)
            return Fail(stack, "redis.log() requires two arguments or more.");
        if (stack.TypeAt(1) != LuaType.Number)
            return Fail(stack, "First argument must be a number (log level).");
        var level = (int)stack.NumberAt(1);
        if (level is < 0 or > 3)
            return Fail(stack, "Invalid log level.");
        var text = new StringBuilder();
        Span<byte> digits = stackalloc byte[LuaNumber.MaxLength];
        for (var i = 2; i <= stack.Top; i++)
        {
            if (stack.TypeAt(i) is not (LuaType.String or LuaType.Number))
                continue;
            var bytes = TextAt(stack, i, digits, LuaNumber.TextDigits);
            var word = Encoding.UTF8.GetString(bytes[..Math.Min(bytes.Length, MaxLogBytes)]);
            text.Append(text.Length > 0 ? " " : "").Append(word);
            if (text.Length >= MaxLogBytes)
                break;
        }
        log(level, text.ToString());
        return 0;
    }

    private static int Fail(LuaStack stack, string message)
    {
        PushError(stack, message);
        return LuaMachine.Raise;
    }

    private static void PushError(LuaStack stack, string message)
    {
        stack.PushTable(0, 1);
        stack.Push(Encoding.ASCII.GetBytes("ERR " + message));
        stack.SetField("err"u8);
    }

    // What a string or a number says; "digits" holds that of a number.
    private static ReadOnlySpan<byte> TextAt(LuaStack stack, int index, Span<byte> digits, int precision)
    {
        if (stack.TypeAt(index) == LuaType.String)
            return stack.BytesAt(index);
        if (stack.TypeAt(index) != LuaType.Number)
            return default;
        return stack.IsInteger(index) && stack.TryInteger(index, out var integer)
            ? digits[..AsciiInteger.Write(digits, integer)]
            : digits[..LuaNumber.Write(digits, stack.NumberAt(index), precision)];
    }

    // Leaves the reply alone on the stack; false for an error.
    private bool Execute(LuaStack stack, bool asks = false)
    {
        var count = stack.Top;
        if (count == 0)
        {
            PushError(stack, "Please specify at least one argument for this redis lib call");
            return false;
        }
        var bytes = 0L;
        try
        {
            if (!TryTakeArguments(stack, count, ref bytes))
            {
                PushError(stack, "Lua redis lib command arguments must be strings or integers");
                return false;
            }
            stack.Cut(0);
            var reply = asks ? Caller!.Ask(_arguments) : Caller!.Execute(_arguments);
            machine.CheckMemory(reply.Length);
            ReplyToLua.Push(stack, reply);
            return reply[0] != '-';
        }
        finally
        {
            if (bytes > RetainedBytes)
                _arguments.Release();
        }
    }

    private bool TryTakeArguments(LuaStack stack, int count, ref long bytes)
    {
        _arguments.Clear();
        Span<byte> digits = stackalloc byte[LuaNumber.MaxLength];
        for (var i = 1; i <= count; i++)
        {
            if (stack.TypeAt(i) is not (LuaType.String or LuaType.Number))
                return false;
            var argument = TextAt(stack, i, digits, LuaNumber.AllDigits);
            // Commands that take an integer refuse a negative zero, as in INCRBY with -math.floor(0.3).
            if (argument.SequenceEqual("-0"u8) && stack.TypeAt(i) == LuaType.Number)
                argument = argument[1..];
            bytes += argument.Length;
            if (bytes > RetainedBytes)
                machine.CheckMemory(bytes);
            _arguments.Add(argument);
        }
        return true;
    }
}
