using KvStore.Protocol.Resp;
using KvStore.Scripting.Native;

namespace KvStore.Scripting.Values;

/// <summary>
/// Answers what a script has returned, as Redis documents it: a number without its fraction, false and nil as null, a
/// table as an array up to its first nil, unless it has one of the fields by which it is a status, an error or a type
/// of RESP3.
/// </summary>
internal struct LuaToReply
{
    // Each takes frames of the thread's stack. Only tables within themselves come near it.
    private const int MaxDepth = 500;

    private readonly LuaStack _stack;
    private readonly ReplyWriter _reply;
    private readonly int _respVersion;
    private readonly Action _checkTime;

    // A table may hold one long string many times.
    private ReplyMeter _meter;

    private LuaToReply(LuaStack stack, ReplyWriter reply, int respVersion, Action checkTime)
    {
        _stack = stack;
        _reply = reply;
        _respVersion = respVersion;
        _checkTime = checkTime;
    }

    /// <summary>Writes the value on top of the stack.</summary>
    /// <param name="stack">The stack.</param>
    /// <param name="reply">Gets one value.</param>
    /// <param name="respVersion">What the script has asked for with <c>redis.setresp</c>.</param>
    /// <param name="checkTime">Called for each table; throws when there is no more time.</param>
    public static void Write(LuaStack stack, ReplyWriter reply, int respVersion, Action checkTime)
    {
        var writer = new LuaToReply(stack, reply, respVersion, checkTime);
        do
        {
            stack.PushCopy(-1);
            writer.Write(0);
        }
        while (writer._meter.Restart(reply));
    }

    private void Write(int depth)
    {
        switch (_stack.TypeAt(-1))
        {
            case LuaType.String:
                _meter.Bulk(_reply, _stack.BytesAt(-1));
                break;
            case LuaType.Number:
                _reply.Integer(Integer());
                break;
            case LuaType.Boolean when _respVersion == 3:
                _reply.Boolean(_stack.IsTrue(-1));
                break;
            case LuaType.Boolean when _stack.IsTrue(-1):
                _reply.Integer(1);
                break;
            case LuaType.Table when depth == MaxDepth || !_stack.TryMakeRoom(8):
                _reply.Error("ERR reached lua stack limit"u8);
                break;
            case LuaType.Table:
                WriteTable(depth + 1);
                break;
            default:
                _reply.Null();
                break;
        }
        _stack.Pop();
    }

    // As C casts a number, on the machines that Redis is built for.
    private readonly long Integer()
    {
        if (_stack.IsInteger(-1) && _stack.TryInteger(-1, out var integer))
            return integer;
        var number = _stack.NumberAt(-1);
        return number is >= long.MinValue and < long.MaxValue ? (long)number : long.MinValue;
    }

    private void WriteTable(int depth)
    {
        _checkTime();
        var table = _stack.Top;
        if (TryWriteText(table) || TryWriteVerbatim(table))
        {
            _stack.Cut(table);
            return;
        }
        _stack.Cut(table);
        if (_stack.PushField(table, "map"u8) == LuaType.Table)
            WriteKeyed(depth, isMap: true);
        else if (_stack.PushField(table, "set"u8) == LuaType.Table)
            WriteKeyed(depth, isMap: false);
        else
            WriteArray(depth, table);
        _stack.Cut(table);
    }

    private readonly bool TryWriteText(int table)
    {
        if (_stack.PushField(table, "err"u8) == LuaType.String)
            _reply.Error(_stack.BytesAt(-1).TrimEnd("\r\n"u8));
        else if (_stack.PushField(table, "ok"u8) == LuaType.String)
            _reply.Simple(Line(_stack.BytesAt(-1)));
        else if (_stack.PushField(table, "double"u8) == LuaType.Number)
            _reply.Double(_stack.NumberAt(-1));
        else if (_stack.PushField(table, "big_number"u8) == LuaType.String)
            _reply.BigNumber(Line(_stack.BytesAt(-1)));
        else
            return false;
        return true;
    }

    private readonly bool TryWriteVerbatim(int table)
    {
        if (_stack.PushField(table, "verbatim_string"u8) != LuaType.Table)
            return false;
        var verbatim = _stack.Top;
        if (_stack.PushField(verbatim, "format"u8) != LuaType.String
            || _stack.PushField(verbatim, "string"u8) != LuaType.String)
            return false;
        _reply.Verbatim(_stack.BytesAt(-1), _stack.BytesAt(-2));
        return true;
    }

    // A line end would end the reply, and a NUL ends it in C.
    private static ReadOnlySpan<byte> Line(ReadOnlySpan<byte> text)
    {
        if (text.IndexOf((byte)0) is >= 0 and var end)
            text = text[..end];
        if (text.IndexOfAny((byte)'\r', (byte)'\n') < 0)
            return text;
        var line = text.ToArray();
        line.AsSpan().Replace((byte)'\r', (byte)' ');
        line.AsSpan().Replace((byte)'\n', (byte)' ');
        return line;
    }

    private void WriteKeyed(int depth, bool isMap)
    {
        var table = _stack.Top;
        var count = 0;
        _stack.PushNil();
        while (_stack.Next(table))
        {
            _stack.Pop();
            count++;
        }
        if (isMap)
            _reply.Map(count);
        else
            _reply.Set(count);
        _stack.PushNil();
        while (_stack.Next(table))
        {
            _stack.PushCopy(-2);
            Write(depth);
            if (isMap)
                Write(depth);
            else
                _stack.Pop();
        }
    }

    private void WriteArray(int depth, int table)
    {
        var count = 0;
        while (_stack.PushAt(table, count + 1) != LuaType.Nil)
        {
            _stack.Pop();
            count++;
        }
        _reply.Array(count);
        for (var i = 1; i <= count; i++)
        {
            _stack.PushAt(table, i);
            Write(depth);
        }
    }
}
