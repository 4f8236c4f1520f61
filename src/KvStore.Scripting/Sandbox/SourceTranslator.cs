using System.Runtime.InteropServices;
using System.Text;

namespace KvStore.Scripting.Sandbox;

/// <summary>
/// Writes the text of a script, which is Lua 5.1, as Lua 5.4 has to read it to do the same. Lines stay where they are.
/// <code>
/// a .. b               sandbox_text(a) .. sandbox_text(b)      numbers look different as text; see Sandbox.lua
/// "\-"                 "-"                                     an escape that means nothing is its letter
/// f(...) … arg … end   f(...) local arg = … … end              the table of further arguments
/// 100 * 100            100.0 * 100.0                           integers wrap where Lua 5.1 rounds
/// a * b, a + b         a * 1.0 * b, a - 0.0 + b                likewise, and so for "%" and "-"
///                      a * sandbox_float ^ b                   the same, where a may have a metatable
/// a % b                (a % b + 0)                             which may be -0.0, and is 0 in Lua 5.1
/// </code>
/// Integers stay where nothing is multiplied, and where they are keys or bounds of loops, since those are faster so.
/// And the script begins with a variable that is closed at its end, for then Lua does not give up the frame of a script
/// that ends with a call, <c>return f(x)</c>, and errors can tell the line. It also gets a local <c>_ENV</c>: the
/// chunk's own is an upvalue of the cached function, and an assignment to it would outlive the run.
/// <para>
/// It reads tokens, and finds where the operands of <c>..</c> begin and end: all that binds closer belongs to them.
/// What is no Lua at all stays wrong, and the compiler says why.
/// </para>
/// </summary>
internal ref struct SourceTranslator
{
    // Lua gives up at 200.
    private const int MaxDepth = 250;

    // An integer of so many digits is the same as text in both.
    private const int PlainDigits = 14;

    // With more digits, Lua 5.4 may wrap a hexadecimal integer as it reads it.
    private const int ExactHexadecimalDigits = 15;

    // Steps of a literal of so many digits never add up to a wrap, so "i + 1" may stay an integer.
    private const int StepDigits = 6;

    private readonly ReadOnlySpan<byte> _source;
    private readonly bool _mayOverload;

    // What is written before a byte of the source, or in its place.
    private readonly Change[] _changes;
    private readonly Stack<SourceScope> _outer = [];
    private SourceScope _scope = new((byte)' ');

    // The place behind the last token.
    private int _end;
    private bool _joins;
    private bool _multiplies;

    private SourceTranslator(ReadOnlySpan<byte> source, bool isLoaded)
    {
        _source = source;
        _mayOverload = isLoaded || source.IndexOf("metatable"u8) >= 0 || LuaToken.NamesLoad(source);
        _changes = new Change[source.Length + 1];
    }

    [Flags]
    private enum Change : ushort
    {
        None = 0,
        LeftOut = 1,
        Fraction = 2,
        OperandEnd = 4,
        Arguments = 8,
        OperandStart = 16,
        RemainderEnd = 32,
        RemainderStart = 64,
        ForcedFraction = 128,
        FloatFactor = 256,
        FloatTerm = 512,
        FloatOperand = 1024,
    }

    /// <summary>Translates a script, or a chunk that a script loads and may give its objects.</summary>
    public static byte[] Translate(ReadOnlySpan<byte> source, bool isLoaded = false)
    {
        var translator = new SourceTranslator(source, isLoaded);
        translator.Read();
        return translator.Write();
    }

    private void Read()
    {
        var at = 0;
        while (at < _source.Length && _outer.Count < MaxDepth)
        {
            var end = LuaToken.EndOf(_source, at);
            if (_source[at] > ' ' && !_source[at..end].StartsWith("--"u8))
            {
                ReadToken(at, end);
                _end = end;
            }
            at = end;
        }
        EndOperand();
    }

    private void ReadToken(int at, int end)
    {
        var token = _source[at..end];
        if (token.SequenceEqual(".."u8))
        {
            _joins = true;
            EndOperand(isJoined: true);
        }
        else if (token.Length > 1 && token[0] is (byte)'"' or (byte)'\'' or (byte)'[')
        {
            // Behind a value, as in f 'x', it is an argument.
            _scope.Add(at, isPlain: true);
            if (token[0] != '[')
                LeaveOutEscapes(at, end);
        }
        else if (char.IsAsciiDigit((char)token[0]))
        {
            ReadNumber(at, end);
        }
        else if (LuaToken.IsOfWord(token[0]) || token.Length > 1)
        {
            ReadWord(token, at);
        }
        else
        {
            ReadSign(token[0], at, end);
        }
    }

    private void ReadSign(byte sign, int at, int end)
    {
        switch (sign)
        {
            case (byte)'(' or (byte)'[' or (byte)'{':
                _scope.Add(at);
                Enter(sign);
                break;
            case (byte)')' or (byte)']' or (byte)'}':
                var isVariadic = _source[.._end].EndsWith("..."u8);
                EndOperand();
                Leave();
                if (_scope is { Kind: (byte)'f', HasParameters: false })
                    (_scope.HasParameters, _scope.Body) = (true, isVariadic ? end : 0);
                break;
            case (byte)'+' or (byte)'-' when !_scope.AwaitsValue:
                EndTerm();
                if (!LuaToken.BeginsWithInteger(_source[end..], StepDigits))
                    MakeFloat(at, Change.FloatTerm);
                _scope.AwaitsValue = true;
                break;
            case (byte)'+' or (byte)'-' or (byte)'*' or (byte)'/' or (byte)'%' or (byte)'^' or (byte)'#'
                or (byte)'.' or (byte)':':
                if (sign is (byte)'*' or (byte)'%' && !_scope.AwaitsValue)
                    MakeFloat(at, Change.FloatFactor);
                _multiplies |= sign is (byte)'*' or (byte)'%';
                _scope.HasRemainder |= sign == '%';
                _scope.Add(at);
                _scope.AwaitsValue = true;
                break;
            default:
                EndOperand();
                break;
        }
    }

    // One more operation is the fastest way, but an object's metamethod would see it.
    private readonly void MakeFloat(int sign, Change change) =>
        _changes[_mayOverload ? sign + 1 : sign] |= _mayOverload ? Change.FloatOperand : change;

    private void ReadNumber(int at, int end)
    {
        BeginValue();
        var isDecimal = !_source[at..end].ContainsAnyExceptInRange((byte)'0', (byte)'9');
        var isHexadecimal = _source[at..end] is [(byte)'0', (byte)'x' or (byte)'X', _, ..]
            && !_source[at..end].ContainsAny(".pP"u8);
        _scope.Add(at, isPlain: isDecimal && end - at <= PlainDigits);
        var isKey = at > 0 && _source[at - 1] == '[' && end < _source.Length && _source[end] == ']';
        if (isHexadecimal && end - at - 2 > ExactHexadecimalDigits)
            _changes[end] |= Change.ForcedFraction;
        else if ((isDecimal || isHexadecimal) && !isKey && !_scope.IsLoopHead)
            _changes[end] |= Change.Fraction;
    }

    private void ReadWord(ReadOnlySpan<byte> word, int at)
    {
        switch (Encoding.ASCII.GetString(word))
        {
            case "function":
                BeginValue();
                _scope.Add(at);
                Enter((byte)'f');
                break;
            case "end":
                EndOperand();
                if (--_scope.Blocks < 0 && _scope.Kind == 'f')
                    Leave();
                break;
            case "if" or "do":
                EndOperand();
                _scope.Blocks++;
                _scope.IsLoopHead = false;
                break;
            case "for":
                EndOperand();
                _scope.IsLoopHead = true;
                break;
            case "and" or "or" or "then" or "else" or "elseif" or "while" or "repeat" or "until" or "in" or "return"
                or "local" or "break":
                EndOperand();
                break;
            case "not":
                _scope.Add(at);
                _scope.AwaitsValue = true;
                break;
            case "arg" when _source[.._end] is not [.., (byte)'.' or (byte)':']:
                BeginValue();
                _scope.Add(at);
                GiveArguments();
                break;
            default:
                BeginValue();
                _scope.Add(at);
                break;
        }
    }

    // A value behind a value begins a statement.
    private void BeginValue()
    {
        if (!_scope.AwaitsValue)
            EndOperand();
    }

    // A term is what stands between "+", "-" and all that binds less.
    private void EndTerm()
    {
        if (_scope is { HasRemainder: true, Term: >= 0 })
        {
            _changes[_scope.Term] |= Change.RemainderStart;
            _changes[_end] |= Change.RemainderEnd;
        }
        _scope.BeginTerm();
    }

    private void EndOperand(bool isJoined = false)
    {
        EndTerm();
        if (_scope.Start >= 0 && (isJoined || _scope.IsJoined))
        {
            if (_scope.IsPlain)
            {
                _changes[_end] &= ~Change.Fraction;
            }
            else
            {
                _changes[_scope.Start] |= Change.OperandStart;
                _changes[_end] |= Change.OperandEnd;
            }
        }
        _scope.Begin(isJoined);
    }

    private void Enter(byte kind)
    {
        _outer.Push(_scope);
        _scope = new SourceScope(kind);
    }

    private void Leave()
    {
        if (_outer.TryPop(out var outer))
            _scope = outer;
        _scope.AwaitsValue = false;
    }

    // Lua 5.1 makes the table in the innermost function that has "..." among its parameters.
    private readonly void GiveArguments()
    {
        var body = _scope.Body;
        foreach (var outer in _outer)
            body = body > 0 ? body : outer.Body;
        if (body > 0)
            _changes[body] |= Change.Arguments;
    }

    private readonly void LeaveOutEscapes(int at, int end)
    {
        for (var i = at + 1; i < end - 1; i++)
        {
            if (_source[i] != '\\')
                continue;
            if ("abfnrtv\\\"'\r\n0123456789"u8.IndexOf(_source[i + 1]) < 0)
                _changes[i] |= Change.LeftOut;
            i++;
        }
    }

    private readonly byte[] Write()
    {
        var result = new List<byte>(_source.Length + 128);
        result.AddRange("local _ENV, sandbox_frame <close> = _ENV, nil "u8);
        if (_joins)
            result.AddRange("local sandbox_text = sandbox_text "u8);
        if (_mayOverload)
            result.AddRange("local sandbox_float = sandbox_float "u8);
        var changes = MemoryMarshal.Cast<Change, ushort>(_changes.AsSpan());
        var at = 0;
        while (at < _source.Length)
        {
            WriteChange(_changes[at], result);
            var unchanged = changes[(at + 1)..].IndexOfAnyExcept((ushort)0);
            var next = unchanged < 0 ? _source.Length : at + 1 + unchanged;
            result.AddRange(_source[(_changes[at].HasFlag(Change.LeftOut) ? at + 1 : at)..next]);
            at = next;
        }
        WriteChange(_changes[at], result);
        return [.. result];
    }

    private readonly void WriteChange(Change change, List<byte> result)
    {
        if (change.HasFlag(Change.ForcedFraction) || (change.HasFlag(Change.Fraction) && _multiplies))
            result.AddRange(".0"u8);
        if (change.HasFlag(Change.RemainderEnd))
            result.AddRange(" + 0)"u8);
        if (change.HasFlag(Change.OperandEnd))
            result.Add((byte)')');
        if (change.HasFlag(Change.FloatFactor))
            result.AddRange(" * 1.0 "u8);
        if (change.HasFlag(Change.FloatTerm))
            result.AddRange(" - 0.0 "u8);
        if (change.HasFlag(Change.FloatOperand))
            result.AddRange(" sandbox_float ^ "u8);
        if (change.HasFlag(Change.Arguments))
            result.AddRange(" local arg = sandbox_arguments(...) "u8);
        if (change.HasFlag(Change.OperandStart))
            result.AddRange(" sandbox_text("u8);
        if (change.HasFlag(Change.RemainderStart))
            result.AddRange(" ("u8);
    }
}
