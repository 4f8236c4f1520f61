using System.Buffers;
using System.Buffers.Text;
using System.Text;
using KvStore.Scripting.Native;

namespace KvStore.Scripting.Json;

/// <summary>
/// <c>cjson.decode</c>: pushes what a text of JSON says. <c>null</c> becomes <c>cjson.null</c>, since a table can't
/// hold nil. Its errors are those of lua-cjson, whose names for tokens they tell.
/// </summary>
internal ref struct JsonDecoder
{
    private const int ValuesBetweenChecks = 1000;

    private readonly ReadOnlySpan<byte> _text;
    private readonly JsonSettings _settings;
    private readonly LuaStack _stack;
    private readonly Action _check;
    private int _at;
    private int _depth;
    private int _values;

    /// <summary>Creates a decoder.</summary>
    /// <param name="stack">Gets the value.</param>
    /// <param name="text">The text; it lies under what is pushed.</param>
    /// <param name="settings">How deep it may be.</param>
    /// <param name="check">
    /// Called for each value that holds others, and now and then; throws where there is no more time or memory.
    /// </param>
    public JsonDecoder(LuaStack stack, ReadOnlySpan<byte> text, JsonSettings settings, Action check)
    {
        _stack = stack;
        _text = text;
        _settings = settings;
        _check = check;
    }

    /// <summary>Pushes the one value of the text.</summary>
    public void Decode()
    {
        if (_text.Length >= 2 && (_text[0] == 0 || _text[1] == 0))
            throw new LuaException("JSON parser does not support UTF-16 or UTF-32");
        ReadValue();
        SkipBlanks();
        if (_at < _text.Length)
            throw Unexpected("the end");
    }

    private void ReadValue()
    {
        if (++_values % ValuesBetweenChecks == 0)
            _check();
        SkipBlanks();
        var letter = _at < _text.Length ? _text[_at] : (byte)0;
        if (letter == '"')
            ReadString("value");
        else if (letter is (byte)'-' or (>= (byte)'0' and <= (byte)'9'))
            ReadNumber();
        else if (letter == '{')
            ReadObject();
        else if (letter == '[')
            ReadArray();
        else if (TryTake("true"u8))
            _stack.Push(value: true);
        else if (TryTake("false"u8))
            _stack.Push(value: false);
        else if (TryTake("null"u8))
            LuaApi.PushPointer(_stack.State, 0);
        else if (!_settings.DecodesInvalidNumbers || !TryReadInvalid(_at, isNegative: false))
            throw Unexpected("value");
    }

    private void ReadObject()
    {
        Descend();
        _stack.PushTable(0, 0);
        SkipBlanks();
        while (!TryTake("}"u8))
        {
            SkipBlanks();
            if (_at >= _text.Length || _text[_at] != '"')
                throw Unexpected("object key string");
            ReadString("object key string");
            SkipBlanks();
            if (!TryTake(":"u8))
                throw Unexpected("colon");
            ReadValue();
            _stack.SetPair();
            if (!IsFollowed((byte)'}', "comma or object end"))
                break;
        }
        _depth--;
    }

    private void ReadArray()
    {
        Descend();
        _stack.PushTable(0, 0);
        _settings.DecodedArrayMark?.Apply(_stack);
        SkipBlanks();
        for (var i = 1; !TryTake("]"u8); i++)
        {
            ReadValue();
            _stack.SetAt(i);
            if (!IsFollowed((byte)']', "comma or array end"))
                break;
        }
        _depth--;
    }

    // Takes a comma, behind which a value must come, or the end, and then returns false.
    private bool IsFollowed(byte end, string expected)
    {
        SkipBlanks();
        if (_at < _text.Length && _text[_at] == end)
        {
            _at++;
            return false;
        }
        if (!TryTake(","u8))
            throw Unexpected(expected);
        SkipBlanks();
        if (_at < _text.Length && _text[_at] == end)
            throw Unexpected(end == '}' ? "object key string" : "value");
        return true;
    }

    private void Descend()
    {
        _at++;
        _depth++;
        if (_depth > _settings.DecodeMaxDepth || !_stack.TryMakeRoom(4))
            throw new LuaException($"Found too many nested data structures ({_depth}) at character {_at}");
        _check();
    }

    private void ReadNumber()
    {
        var start = _at;
        var digits = _text[start] == '-' ? start + 1 : start;
        var isInvalid = digits + 1 < _text.Length && _text[digits] == '0'
            && ((_text[digits + 1] | 0x20) == 'x' || char.IsAsciiDigit((char)_text[digits + 1]));
        if (_settings.DecodesInvalidNumbers && TryReadInvalid(digits, digits > start))
            return;
        if ((isInvalid && !_settings.DecodesInvalidNumbers)
            || !Utf8Parser.TryParse(_text[start..], out double value, out var length) || double.IsNaN(value))
            throw Found("value", "invalid number", start);
        _at += length;
        _stack.Push(value);
    }

    // What C reads as a number, and JSON does not.
    private bool TryReadInvalid(int at, bool isNegative)
    {
        var rest = _text[at..];
        double value;
        if (Ascii.EqualsIgnoreCase(rest[..Math.Min(8, rest.Length)], "infinity"u8))
            (value, at) = (double.PositiveInfinity, at + 8);
        else if (Ascii.EqualsIgnoreCase(rest[..Math.Min(3, rest.Length)], "inf"u8))
            (value, at) = (double.PositiveInfinity, at + 3);
        else if (Ascii.EqualsIgnoreCase(rest[..Math.Min(3, rest.Length)], "nan"u8))
            (value, at) = (double.NaN, at + 3);
        else if (rest is [(byte)'0', (byte)'x' or (byte)'X', .. var digits]
            && Utf8Parser.TryParse(digits, out long bits, out var length, 'x'))
            (value, at) = (bits, at + 2 + length);
        else
            return false;
        _stack.Push(isNegative ? -value : value);
        _at = at;
        return true;
    }

    private void ReadString(string expected)
    {
        var rest = _text[(_at + 1)..];
        var plain = rest.IndexOfAny((byte)'"', (byte)'\\', (byte)0);
        if (plain >= 0 && rest[plain] == '"')
        {
            _stack.Push(rest[..plain]);
            _at += plain + 2;
            return;
        }
        var buffer = ArrayPool<byte>.Shared.Rent(rest.Length + 1);
        try
        {
            _stack.Push(buffer.AsSpan(0, Unescape(buffer, expected)));
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private int Unescape(Span<byte> buffer, string expected)
    {
        var length = 0;
        for (_at++; _at < _text.Length && _text[_at] != '"'; _at++)
        {
            if (_text[_at] == 0)
                break;
            if (_text[_at] != '\\')
            {
                buffer[length++] = _text[_at];
                continue;
            }
            var letter = _at + 1 < _text.Length ? _text[_at + 1] : (byte)0;
            if (letter == 'u')
            {
                length += ReadUnicode(buffer[length..], expected);
                continue;
            }
            if (JsonText.ValueOf(letter) is not (not 0 and var value))
                throw Found(expected, "invalid escape code", _at);
            buffer[length++] = value;
            _at++;
        }
        if (_at >= _text.Length || _text[_at] != '"')
            throw Found(expected, "unexpected end of string", _at);
        _at++;
        return length;
    }

    // "\uXXXX", or two of them for a character beyond the first 65,536. Leaves the place at the last digit.
    private int ReadUnicode(Span<byte> buffer, string expected)
    {
        var start = _at;
        if (!TryReadUnit(out var unit))
            throw Found(expected, "invalid unicode escape code", start);
        var rune = new Rune(0xFFFD);
        if (char.IsHighSurrogate(unit))
        {
            _at++;
            if (!TryReadUnit(out var low) || !Rune.TryCreate(unit, low, out rune))
                throw Found(expected, "invalid unicode escape code", start);
        }
        else if (!Rune.TryCreate(unit, out rune))
        {
            throw Found(expected, "invalid unicode escape code", start);
        }
        return rune.EncodeToUtf8(buffer);
    }

    private bool TryReadUnit(out char unit)
    {
        unit = '\0';
        if (_at + 6 > _text.Length || !_text[_at..].StartsWith("\\u"u8)
            || !Utf8Parser.TryParse(_text.Slice(_at + 2, 4), out ushort value, out var length, 'x') || length != 4)
            return false;
        _at += 5;
        unit = (char)value;
        return true;
    }

    private void SkipBlanks()
    {
        while (_at < _text.Length && _text[_at] is (byte)' ' or (byte)'\t' or (byte)'\n' or (byte)'\r')
            _at++;
    }

    private bool TryTake(ReadOnlySpan<byte> word)
    {
        if (!_text[_at..].StartsWith(word))
            return false;
        _at += word.Length;
        return true;
    }

    private readonly LuaException Unexpected(string expected)
    {
        var rest = _text[Math.Min(_at, _text.Length)..];
        var found = rest switch
        {
            [] or [0, ..] => "T_END",
            [(byte)'{', ..] => "T_OBJ_BEGIN",
            [(byte)'}', ..] => "T_OBJ_END",
            [(byte)'[', ..] => "T_ARR_BEGIN",
            [(byte)']', ..] => "T_ARR_END",
            [(byte)':', ..] => "T_COLON",
            [(byte)',', ..] => "T_COMMA",
            [(byte)'"', ..] => "T_STRING",
            [(byte)'-' or (>= (byte)'0' and <= (byte)'9'), ..] => "T_NUMBER",
            _ when rest.StartsWith("true"u8) || rest.StartsWith("false"u8) => "T_BOOLEAN",
            _ when rest.StartsWith("null"u8) => "T_NULL",
            _ => "invalid token",
        };
        return Found(expected, found, _at);
    }

    private static LuaException Found(string expected, string found, int at) =>
        new($"Expected {expected} but found {found} at character {at + 1}");
}
