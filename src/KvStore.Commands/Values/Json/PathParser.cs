using System.Globalization;
using System.Text;
using System.Text.Unicode;

namespace KvStore.Commands.Values.Json;

/// <summary>
/// Reads a path. Spaces may stand between tokens.
/// <code>
/// path    = "$" { segment } | "." | [ step ] { segment }         the last two are legacy paths
/// segment = ( "." | ".." ) step | bracket
/// step    = name | "*" | bracket
/// bracket = "[" ( "*" | string { "," string } | index { "," index } | slice | "?" or ) "]"
/// slice   = [ index ] ":" [ index ] [ ":" [ index ] ]
/// or      = and { "||" and }
/// and     = test { "&amp;&amp;" test }
/// test    = "!" test | "(" or ")" | operand [ operator operand ]
/// operand = ( "@" | "$" ) { segment } | string | number | "true" | "false" | "null"
/// </code>
/// </summary>
internal sealed class PathParser
{
    /// <summary>A parsed path takes about fifty times its length.</summary>
    public const int MaxBytes = 64 * 1024;

    /// <summary>Bounds the recursion of parsing and evaluating filters.</summary>
    public const int MaxNesting = 64;

    // One character for each byte.
    private readonly string _text;
    private readonly JsonBudget _budget;
    private int _at;
    private int _nesting;

    private PathParser(string text, JsonBudget budget) => (_text, _budget) = (text, budget);

    /// <summary>Reads a path for one command.</summary>
    /// <exception cref="JsonRefusedException">The path is malformed or too long.</exception>
    public static JsonPath Parse(ReadOnlySpan<byte> path, JsonBudget budget)
    {
        if (path is [(byte)'.'])
            return JsonPath.LegacyRoot;
        if (path.Length > MaxBytes)
            throw JsonRefusedException.Limit($"the path is longer than {MaxBytes} bytes");
        if (!Utf8.IsValid(path))
            throw new JsonRefusedException("ERR the path is not UTF-8");
        budget.Spend(path.Length);
        return new PathParser(Encoding.Latin1.GetString(path), budget).ReadPath();
    }

    private static bool IsInName(char c) =>
        char.IsAsciiLetterOrDigit(c) || c > 0x7F || "_-+#$%^/:`~".Contains(c, StringComparison.Ordinal);

    private static ReadOnlyMemory<byte> Quote(string text) => CompactJson.Quote(Encoding.Latin1.GetBytes(text));

    private JsonPath ReadPath()
    {
        // "$a" is a name.
        var isLegacy = _text is not ("$" or ['$', '.' or '[', ..]);
        _at = isLegacy ? 0 : 1;
        var segments = ReadSegments(isLegacy && Peek() != '.' ? [ReadStep()] : []);
        return _at == _text.Length ? new(segments, isLegacy) : throw Expected("'.' or '['");
    }

    private List<PathSegment> ReadSegments(List<PathSegment> segments)
    {
        while (Peek() is '.' or '[')
        {
            if (Take(".."))
                segments.Add(new PathSegment.Descent());
            else
                Take(".");
            segments.Add(ReadStep());
        }
        return segments;
    }

    private PathSegment ReadStep()
    {
        if (Take("*"))
            return new PathSegment.Children();
        if (!Take("["))
            return IsInName(Peek()) ? new PathSegment.Names([Quote(TakeWhile(IsInName))]) : throw Expected("a name");
        var segment = Take("*") ? new PathSegment.Children()
            : Take("?") ? new PathSegment.Children(ReadOr())
            : Peek() is '"' or '\'' ? new PathSegment.Names(ReadList(",", ReadString))
            : ReadIndexes();
        return Take("]") ? segment : throw Expected("']'");
    }

    private PathSegment ReadIndexes()
    {
        var indexes = Peek() == ':' ? [0] : ReadList(",", ReadIndex);
        if (indexes.Count > 1 || !Take(":"))
            return new PathSegment.Indexes(indexes);
        var end = Peek() is ':' or ']' ? long.MaxValue : ReadIndex();
        var step = Take(":") && Peek() != ']' ? ReadIndex() : 1;
        return step > 0 ? new PathSegment.Slice(indexes[0], end, step) : throw Expected("a positive step");
    }

    private long ReadIndex()
    {
        var sign = Take("-") ? -1 : 1;
        var digits = TakeWhile(char.IsAsciiDigit);
        if (digits.Length == 0)
            throw Expected("an index");
        return sign * (long.TryParse(digits, CultureInfo.InvariantCulture, out var index) ? index : long.MaxValue);
    }

    // Only the quote and the backslash are escaped. Other backslashes stay, for regular expressions.
    private ReadOnlyMemory<byte> ReadString()
    {
        var quote = Peek() is '"' or '\'' ? _text[_at++] : throw Expected("a string");
        var text = new StringBuilder();
        for (; _at < _text.Length && _text[_at] != quote; _at++)
        {
            if (_text.AsSpan(_at) is ['\\', var next, ..] && (next == quote || next == '\\'))
                _at++;
            text.Append(_text[_at]);
        }
        return Take($"{quote}") ? Quote(text.ToString()) : throw Expected("a closing quote");
    }

    private PathFilter ReadOr()
    {
        var any = ReadList("||", () => ReadList("&&", ReadTest));
        return any is [[var only]]
            ? only
            : (current, root) => any.Exists(all => all.TrueForAll(test => test(current, root)));
    }

    private PathFilter ReadTest()
    {
        if (++_nesting > MaxNesting)
            throw JsonRefusedException.Limit($"the filter nests deeper than {MaxNesting} levels");
        PathFilter test;
        if (Take("!"))
        {
            var inner = ReadTest();
            test = (current, root) => !inner(current, root);
        }
        else if (Take("("))
        {
            test = ReadOr();
            if (!Take(")"))
                throw Expected("')'");
        }
        else
        {
            var left = ReadOperand();
            test = Array.Find(PathComparison.Operators, Take) is { } symbol
                ? PathComparison.Of(left, symbol, ReadOperand())
                : (current, root) => left(current, root).Count > 0;
        }
        _nesting--;
        return (current, root) =>
        {
            _budget.Spend();
            return test(current, root);
        };
    }

    private PathOperand ReadOperand()
    {
        var isRelative = Take("@");
        if (isRelative || Take("$"))
        {
            var path = new JsonPath(ReadSegments([]));
            return (current, root) => path.Find(root, isRelative ? current : root);
        }
        List<JsonItem> literal = [Peek() is '"' or '\'' ? new(ReadString(), _budget) : ReadWord()];
        return (_, _) => literal;
    }

    private JsonItem ReadWord()
    {
        var word = TakeWhile(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '+' or '.');
        try
        {
            return CompactJson.Parse(Encoding.ASCII.GetBytes(word), _budget);
        }
        catch (JsonRefusedException)
        {
            throw Expected("a path, a string, a number, true, false or null");
        }
    }

    private List<T> ReadList<T>(string separator, Func<T> read)
    {
        List<T> all = [read()];
        while (Take(separator))
            all.Add(read());
        return all;
    }

    // Skips spaces.
    private char Peek()
    {
        while (_at < _text.Length && _text[_at] == ' ')
            _at++;
        return _at < _text.Length ? _text[_at] : '\0';
    }

    private bool Take(string token)
    {
        var isNext = Peek() == token[0] && _text.AsSpan(_at).StartsWith(token, StringComparison.Ordinal);
        _at += isNext ? token.Length : 0;
        return isNext;
    }

    private string TakeWhile(Predicate<char> belongs)
    {
        var start = _at;
        while (_at < _text.Length && belongs(_text[_at]))
            _at++;
        return _text[start.._at];
    }

    private JsonRefusedException Expected(string what) =>
        new($"ERR Error occurred at position {_at + 1} of the path, expected {what}");
}
