using System.Buffers.Text;
using KvStore.Protocol.Resp;
using KvStore.Scripting.Native;

namespace KvStore.Scripting.Values;

/// <summary>
/// Pushes the reply of a command, as Redis documents it. The bytes are the store's own, and not checked.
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

    /// <summary>Pushes one reply, and returns its length. The stack must have room for four values.</summary>
    public static int Push(LuaStack stack, ReadOnlySpan<byte> reply)
    {
        var end = reply.IndexOf((byte)'\r');
        var head = reply[1..end];
        var behind = end + 2;
        switch (reply[0])
        {
            case (byte)':':
                stack.Push(Number(head));
                return behind;
            case (byte)'$':
                return behind + PushBulk(stack, reply[behind..], (int)Number(head));
            case (byte)'+':
                PushRecord(stack, "ok"u8, head);
                return behind;
            case (byte)'-':
                PushRecord(stack, "err"u8, head);
                stack.Push(value: true);
                stack.SetField("ignore_error_stats_update"u8);
                return behind;
            case (byte)'*' or (byte)'>':
                return behind + PushArray(stack, reply[behind..], (int)Number(head));
            case (byte)'%' or (byte)'~':
                return behind + PushKeyed(stack, reply[behind..], (int)Number(head), isMap: reply[0] == '%');
            case (byte)'_':
                stack.PushNil();
                return behind;
            case (byte)'#':
                stack.Push(head is [(byte)'t']);
                return behind;
            case (byte)',':
                stack.PushTable(0, 1);
                stack.Push(Double(head));
                stack.SetField("double"u8);
                return behind;
            case (byte)'(':
                PushRecord(stack, "big_number"u8, head);
                return behind;
            case (byte)'=':
                return behind + PushVerbatim(stack, reply.Slice(behind, (int)Number(head))) + 2;
            default:
                throw new InvalidOperationException($"A reply begins with '{(char)reply[0]}'.");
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

    private static int PushBulk(LuaStack stack, ReadOnlySpan<byte> body, int length)
    {
        if (length < 0)
        {
            stack.Push(value: false);
            return 0;
        }
        stack.Push(body[..length]);
        return length + 2;
    }

    private static int PushArray(LuaStack stack, ReadOnlySpan<byte> body, int count)
    {
        if (count < 0)
        {
            stack.Push(value: false);
            return 0;
        }
        stack.MakeRoom(ValuesPerLevel);
        stack.PushTable(count, 0);
        var at = 0;
        for (var i = 1; i <= count; i++)
        {
            at += Push(stack, body[at..]);
            stack.SetAt(i);
        }
        return at;
    }

    private static int PushKeyed(LuaStack stack, ReadOnlySpan<byte> body, int count, bool isMap)
    {
        stack.MakeRoom(ValuesPerLevel);
        stack.PushTable(0, 1);
        stack.PushTable(0, count);
        var at = 0;
        for (var i = 0; i < count; i++)
        {
            at += Push(stack, body[at..]);
            if (isMap)
                at += Push(stack, body[at..]);
            else
                stack.Push(value: true);
            stack.SetPair();
        }
        stack.SetField(isMap ? "map"u8 : "set"u8);
        return at;
    }

    private static int PushVerbatim(LuaStack stack, ReadOnlySpan<byte> text)
    {
        stack.PushTable(0, 1);
        stack.PushTable(0, 2);
        stack.Push(text[4..]);
        stack.SetField("string"u8);
        stack.Push(text[..3]);
        stack.SetField("format"u8);
        stack.SetField("verbatim_string"u8);
        return text.Length;
    }
}
