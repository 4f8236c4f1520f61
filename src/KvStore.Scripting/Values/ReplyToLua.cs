using System.Buffers.Text;
using KvStore.Protocol.Resp;
using KvStore.Scripting.Native;

namespace KvStore.Scripting.Values;

/// <summary>
/// Pushes the reply of a command, as Redis documents it.
/// <code>
/// + status    { ok = … }          : integer   number              _  null     nil
/// - error     { err = … }         * array     table               #t boolean  boolean
/// $ bulk      string              % map       { map = { … } }     ,  double   { double = … }
/// $-1 *-1     false               ~ set       { set = { … } }     (  big      { big_number = … }
///                                 = verbatim  { verbatim_string = { string = …, format = … } }
/// </code>
/// </summary>
internal static class ReplyToLua
{
    // The stack that one level of nesting takes: two tables, a key, and four values to build an element.
    private const int ValuesPerLevel = 7;

    /// <summary>Pushes one reply. The stack must have room for four values.</summary>
    public static void Push(LuaStack stack, ReadOnlySpan<byte> reply) => PushNext(stack, ref reply);

    private static void PushNext(LuaStack stack, ref ReadOnlySpan<byte> values)
    {
        var type = RespValues.Read(ref values, out var text, out var count);
        switch (type)
        {
            case '$' or '*' when count < 0:
                stack.Push(value: false);
                break;
            case ':':
                stack.Push(Number(text));
                break;
            case '$':
                stack.Push(text);
                break;
            case '+':
                PushRecord(stack, "ok"u8, text);
                break;
            case '-':
                PushRecord(stack, "err"u8, text);
                stack.Push(value: true);
                stack.SetField("ignore_error_stats_update"u8);
                break;
            case '*' or '>':
                PushArray(stack, ref values, count);
                break;
            case '%' or '~':
                PushKeyed(stack, ref values, count, isMap: type == '%');
                break;
            case '_':
                stack.PushNil();
                break;
            case '#':
                stack.Push(text is [(byte)'t']);
                break;
            case ',':
                stack.PushTable(0, 1);
                stack.Push(Double(text));
                stack.SetField("double"u8);
                break;
            case '(':
                PushRecord(stack, "big_number"u8, text);
                break;
            case '=':
                PushVerbatim(stack, text);
                break;
            default:
                throw new InvalidOperationException($"A reply begins with '{type}'.");
        }
    }

    private static long Number(ReadOnlySpan<byte> text) => AsciiInteger.TryParse(text, out var value) ? value : 0;

    private static double Double(ReadOnlySpan<byte> text) =>
        text.SequenceEqual("inf"u8) ? double.PositiveInfinity
        : text.SequenceEqual("-inf"u8) ? double.NegativeInfinity
        : Utf8Parser.TryParse(text, out double value, out _) ? value : double.NaN;

    private static void PushRecord(LuaStack stack, ReadOnlySpan<byte> name, ReadOnlySpan<byte> text)
    {
        stack.PushTable(0, 1);
        stack.Push(text);
        stack.SetField(name);
    }

    private static void PushArray(LuaStack stack, ref ReadOnlySpan<byte> values, int count)
    {
        stack.MakeRoom(ValuesPerLevel);
        stack.PushTable(count, 0);
        for (var i = 1; i <= count; i++)
        {
            PushNext(stack, ref values);
            stack.SetAt(i);
        }
    }

    private static void PushKeyed(LuaStack stack, ref ReadOnlySpan<byte> values, int count, bool isMap)
    {
        stack.MakeRoom(ValuesPerLevel);
        stack.PushTable(0, 1);
        stack.PushTable(0, count);
        for (var i = 0; i < count; i++)
        {
            PushNext(stack, ref values);
            if (isMap)
                PushNext(stack, ref values);
            else
                stack.Push(value: true);
            stack.SetPair();
        }
        stack.SetField(isMap ? "map"u8 : "set"u8);
    }

    private static void PushVerbatim(LuaStack stack, ReadOnlySpan<byte> text)
    {
        stack.PushTable(0, 1);
        stack.PushTable(0, 2);
        stack.Push(text[4..]);
        stack.SetField("string"u8);
        stack.Push(text[..3]);
        stack.SetField("format"u8);
        stack.SetField("verbatim_string"u8);
    }
}
