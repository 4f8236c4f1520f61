using System.Text;
using System.Text.RegularExpressions;
using KvStore.Scripting.Native;

namespace KvStore.Scripting.Sandbox;

/// <summary>Messages of Lua 5.4 in the words of Lua 5.1.</summary>
internal static partial class ErrorText
{
    /// <summary>Of the compiler.</summary>
    public static string OfCompiler(ReadOnlySpan<byte> message) =>
        Encoding.Latin1.GetString(message).Replace("near <eof>", "near '<eof>'", StringComparison.Ordinal);

    /// <summary>Of a script that runs; null when they are the same.</summary>
    public static byte[]? OfScript(ReadOnlySpan<byte> message)
    {
        if (message is not [.., (byte)'\'', (byte)')'] || message.IndexOf("attempt to "u8) < 0)
            return null;
        var text = Encoding.Latin1.GetString(message);
        var old = WrongValue().Replace(text, "${what} ${name} (${value})");
        return old == text ? null : Encoding.Latin1.GetBytes(old);
    }

    /// <summary>The error line for the raised value on top of the stack.</summary>
    public static string OfRaised(LuaStack stack) => stack.TypeAt(-1) switch
    {
        LuaType.Table when stack.PushField(-1, "err"u8) == LuaType.String =>
            Encoding.Latin1.GetString(stack.BytesAt(-1)),
        LuaType.String => "ERR " + Encoding.Latin1.GetString(stack.BytesAt(-1)),
        LuaType.Number => "ERR " + stack.NumberAt(-1).ToString("G14", null),
        LuaType.Boolean => stack.IsTrue(-1) ? "ERR true" : "ERR false",
        LuaType.Nil => "ERR nil",
        _ => "ERR unknown error",
    };

    // "attempt to index a nil value (local 't')" was "attempt to index local 't' (a nil value)".
    [GeneratedRegex(
        @"(?<what>attempt to [a-z ]+?) (?<value>an? \w+ value) \((?<name>\w+ '[^']*')\)$",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 1000)]
    private static partial Regex WrongValue();
}
