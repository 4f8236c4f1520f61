using System.Text;
using KvStore.Search.Model;

namespace KvStore.Search.Language;

/// <summary>
/// Reads the tokens of a query, resolving escapes and parameters. The parser says which kind it expects, because words,
/// tags and numbers end at different characters.
/// </summary>
internal sealed class QueryScanner(string text, QueryOptions options)
{
    /// <summary>Follows the last character. No byte has this value.</summary>
    public const char End = char.MaxValue;

    /// <summary>Bounds the time on the store's thread. A parameter counts each time that it is used.</summary>
    public const int MaxBytes = 1 << 20;

    private int _bytes = Bounded(text.Length);

    public int Position { get; private set; }

    /// <summary>Whether the next token is a word without quotes or wildcards.</summary>
    public bool IsAtPlainWord => Peek() != End && WordEnd() is var end && end > Position && At(end) != '*';

    public SearchException Error(string reason) =>
        new($"Syntax error at offset {Position} near '{Literal.Excerpt(text.AsSpan(Position))}': {reason}");

    /// <summary>The next token's first character. Punctuation without a meaning only separates tokens.</summary>
    public char Peek()
    {
        while (!StartsToken(At(Position)))
            Position++;
        return At(Position);
    }

    public bool IsAt(char symbol)
    {
        SkipSpaces();
        return At(Position) == symbol;
    }

    public bool Take(string symbol)
    {
        SkipSpaces();
        if (!text.AsSpan(Position).StartsWith(symbol, StringComparison.OrdinalIgnoreCase))
            return false;
        Position += symbol.Length;
        return true;
    }

    /// <summary>Consumes both symbols or neither.</summary>
    public bool Take(string first, string second)
    {
        var start = Position;
        if (Take(first) && Take(second))
            return true;
        Position = start;
        return false;
    }

    /// <summary>Consumes an asterisk that does not begin a suffix.</summary>
    public bool TakeStar() =>
        Peek() == '*' && !IsInWord(Position + 1) && At(Position + 1) is not ('$' or '"' or '\'') && Take("*");

    public void Expect(string symbol)
    {
        if (!Take(symbol))
            throw Error($"expected '{symbol}'");
    }

    public void RequireDialect2(string feature)
    {
        if (options.Dialect < 2)
            throw Error($"{feature} needs DIALECT 2");
    }

    public string Name()
    {
        SkipSpaces();
        return Unescape(Cut(NameEnd(), "a name"));
    }

    /// <summary>A name that may have dots, which LangChain does not escape.</summary>
    public string FieldName()
    {
        SkipSpaces();
        return Unescape(Cut(NameEnd(punctuation: "."), "a name"));
    }

    public string Parameter()
    {
        RequireDialect2("a parameter");
        Expect("$");
        return Substitute(Name());
    }

    /// <summary>A number, name or parameter, as in brackets and attributes.</summary>
    public string Value()
    {
        var sign = Take("-") ? "-" : "";
        Take("+");
        SkipSpaces();
        if (At(Position) == '$')
        {
            var value = Parameter();
            return sign == "" ? value : value.StartsWith('-') ? value[1..] : sign + value.TrimStart('+');
        }
        return sign + Unescape(Cut(NameEnd(punctuation: ".+-"), "a value"));
    }

    /// <summary>The word between percent signs.</summary>
    public string FuzzyWord() => IsAt('$') ? Unescape(Parameter()) : IsQuote(Position) ? Unescape(Quoted()) : Value();

    // pattern = "w" quoted | ["*"] (quoted | "$" name | word | tag) ["*"]
    /// <summary>Reads a word or tag.</summary>
    /// <param name="isTag">A tag may contain spaces and most punctuation.</param>
    /// <param name="quotation">Its text with the escapes, if it is just a quotation.</param>
    /// <param name="verbatim">Its text with the backslashes of its parameters.</param>
    public Pattern Pattern(bool isTag, out string? quotation, out string verbatim)
    {
        quotation = null;
        SkipSpaces();
        if (options.Dialect > 1 && At(Position) == 'w' && IsQuote(Position + 1))
        {
            Position++;
            var wildcard = Quoted();
            verbatim = wildcard is ['$', .. var name] ? Substitute(name) : wildcard;
            return new(verbatim, verbatim == "" ? PatternKind.Exact : PatternKind.Wildcard);
        }
        var isSuffix = Take("*");
        var quoted = IsQuote(Position) ? Quoted() : null;
        var value = quoted is not null ? verbatim = Unescape(quoted)
            : isTag ? Tag(out verbatim)
            : At(Position) == '$' ? Unescape(verbatim = Parameter())
            : verbatim = Unescape(Cut(WordEnd(), "a word"));
        if (At(Position) == '*' && Take("*"))
            return new(value, isSuffix ? PatternKind.Infix : PatternKind.Prefix);
        quotation = isSuffix ? null : quoted;
        return new(value, isSuffix ? PatternKind.Suffix : PatternKind.Exact);
    }

    private static int Bounded(long bytes) => bytes <= MaxBytes
        ? (int)bytes
        : throw new SearchException($"ERR the query and its parameters are longer than {MaxBytes} bytes");

    private static bool IsEscapable(char c) => char.IsAscii(c) && !char.IsAsciiLetterOrDigit(c);

    private static string Unescape(string raw)
    {
        if (!raw.Contains('\\'))
            return raw;
        var result = new StringBuilder(raw.Length);
        for (var i = 0; i < raw.Length; i++)
            result.Append(raw[i] == '\\' && i + 1 < raw.Length && IsEscapable(raw[i + 1]) ? raw[++i] : raw[i]);
        return result.ToString();
    }

    private string Substitute(string name)
    {
        var value = options.Parameter(name);
        _bytes = Bounded((long)_bytes + value.Length);
        return value;
    }

    private char At(int index) => index < text.Length ? text[index] : End;

    private int After(int index) => index + (At(index) == '\\' && IsEscapable(At(index + 1)) ? 2 : 1);

    private bool IsInWord(int index) =>
        index < text.Length && (!IsEscapable(text[index]) || text[index] == '_' || After(index) == index + 2);

    // An apostrophe without a partner is only punctuation.
    private bool IsQuote(int index) =>
        At(index) == '"' || (At(index) == '\'' && options.Dialect > 1 && text.IndexOf('\'', index + 1) >= 0);

    private bool StartsToken(char c) => c switch
    {
        End or '(' or ')' or '{' or '}' or '[' or ']' or '|' or '-' or '~' or '*' or '%' or ':' or ';' => true,
        '@' or '$' => IsInWord(Position + 1),
        '=' => At(Position + 1) == '>',
        _ => IsInWord(Position) || IsQuote(Position),
    };

    private void SkipSpaces()
    {
        while (At(Position) <= ' ')
            Position++;
    }

    private string Cut(int end, string expected)
    {
        var token = end > Position ? text[Position..end] : throw Error($"expected {expected}");
        Position = end;
        return token;
    }

    private int NameEnd(string punctuation = "")
    {
        var end = Position;
        while (IsInWord(end) || punctuation.Contains(At(end)))
            end = After(end);
        return end;
    }

    // A number is one word with its sign and fraction, so "-5" is not a negation.
    private int WordEnd()
    {
        var start = At(Position) == '-' ? Position + 1 : Position;
        var end = start;
        while (char.IsAsciiDigit(At(end)) || (end > start && At(end) == '.' && char.IsAsciiDigit(At(end + 1))))
            end++;
        return end > start ? Math.Max(end, NameEnd()) : NameEnd();
    }

    // tag = (text | "$" name) {" " (text | "$" name)}
    private string Tag(out string verbatim)
    {
        var (start, end) = (Position, TagEnd());
        if (!text.AsSpan(start..end).Contains('$'))
            return verbatim = Unescape(Cut(end, "a tag"));
        var (unescaped, kept) = (new StringBuilder(), new StringBuilder());
        for (var isWordStart = true; Position < end;)
        {
            if (isWordStart && At(Position) == '$' && (Position == start || IsAtParameterInTag(end)))
            {
                var value = Parameter();
                unescaped.Append(Unescape(value));
                kept.Append(value);
                if (At(Position) != ' ')
                    break;
                continue;
            }
            (isWordStart, Position) = (At(Position) == ' ', After(Position));
            unescaped.Append(text[Position - 1]);
            kept.Append(text[Position - 1]);
        }
        verbatim = kept.ToString();
        return unescaped.ToString();
    }

    // "under $5" is a plain tag, unless a parameter has that name.
    private bool IsAtParameterInTag(int tagEnd)
    {
        var end = Position + 1;
        while (IsInWord(end))
            end = After(end);
        return options.Dialect > 1 && (end == tagEnd || At(end) == ' ') && options.Has(text[(Position + 1)..end]);
    }

    private int TagEnd()
    {
        var end = Position;
        for (var i = Position; At(i) is not (End or '|' or '{' or '}' or '*'); i = After(i))
        {
            if (At(i) > ' ')
                end = After(i);
        }
        return end;
    }

    private string Quoted()
    {
        var start = Position + 1;
        var end = start;
        while (At(end) != text[Position])
            end = end < text.Length ? After(end) : throw Error("the quotation is not closed");
        Position = end + 1;
        return text[start..end];
    }
}
