using System.Text;
using KvStore.Search.Model;

namespace KvStore.Search.Expressions;

/// <summary>
/// Compiles an expression by precedence climbing.
/// <code>
/// expression = operand { operator operand }
/// operand    = number | string | "NULL" | "@" name | name "(" [ expression { "," expression } ] ")"
///            | "(" expression ")" | ( "+" | "-" ) operand | "!" comparison
/// </code>
/// </summary>
internal sealed class ExpressionParser
{
    /// <summary>Parsing cannot be interrupted.</summary>
    public const int MaxLength = 16 * 1024;

    /// <summary>Parsing and evaluation recurse once for each level.</summary>
    public const int MaxDepth = 64;

    private readonly string _text;
    private readonly Func<string, int> _columnOf;
    private int _at;
    private int _depth;

    private ExpressionParser(string text, Func<string, int> columnOf) => (_text, _columnOf) = (text, columnOf);

    private char Current => _at < _text.Length ? _text[_at] : '\0';

    /// <summary>Compiles a text; <paramref name="columnOf"/> gives the position of a property in a row.</summary>
    public static Formula Parse(string text, Func<string, int> columnOf)
    {
        if (text.Length > MaxLength)
            throw new SearchException($"ERR an expression may have at most {MaxLength} bytes");
        var parser = new ExpressionParser(text, columnOf);
        var formula = parser.ReadExpression();
        return parser._at == text.Length ? formula : throw parser.SyntaxError();
    }

    private static bool IsNamePart(char c) => char.IsAsciiLetterOrDigit(c) || c is '_' or > '\x7f';

    private static Formula Constant(Value value) => (_, allowance) => allowance.Read(value);

    private Formula ReadExpression(int minPrecedence = 0)
    {
        if (++_depth > MaxDepth)
            throw new SearchException($"ERR an expression may be nested at most {MaxDepth} levels deep");
        var first = ReadOperand();
        // A list instead of a tree, so that a long chain of operators needs no stack.
        var rest = new List<(Operator, Formula)>();
        while (Operator.All.FirstOrDefault(op => op.Precedence >= minPrecedence && Take(op.Symbol)) is { } next)
            rest.Add((next, ReadExpression(Math.Min(next.Precedence + 1, Operator.PowerPrecedence))));
        _depth--;
        return rest.Count == 0 ? first : (row, allowance) =>
        {
            allowance.Spend(rest.Count);
            var value = first(row, allowance);
            foreach (var (op, operand) in rest)
                value = value.IsTrue == op.DecidedBy ? value.IsTrue : op.Apply(value, operand(row, allowance));
            return value;
        };
    }

    private Formula ReadOperand()
    {
        if (Take("("))
            return Closed(ReadExpression());
        if (Take("!"))
        {
            var condition = ReadExpression(Operator.ComparisonPrecedence);
            return (row, allowance) => !allowance.Read(condition(row, allowance)).IsTrue;
        }
        if (Take("-") || Take("+"))
        {
            var sign = _text[_at - 1] == '-' ? -1 : 1;
            var operand = ReadExpression(int.MaxValue);
            return (row, allowance) => allowance.Read(operand(row, allowance)) is { Exists: true } value
                ? sign * value.RequireNumber()
                : default(Value);
        }
        if (Take("@"))
        {
            var column = _columnOf(ReadName());
            return (row, allowance) => allowance.Read(row[column]);
        }
        return Current switch
        {
            '"' or '\'' => Constant(ReadString()),
            '.' or (>= '0' and <= '9') => Constant(ReadNumber()),
            _ => ReadSymbol(),
        };
    }

    private Formula ReadSymbol()
    {
        var name = ReadName();
        if (name is "NULL" or "inf")
            return Constant(name == "inf" ? double.PositiveInfinity : Value.Null);
        if (!Take("("))
            throw new SearchException($"ERR Unknown symbol '{name}'");
        if (Take(")"))
            return Functions.Call(name, []);
        List<Formula> arguments = [ReadExpression()];
        while (Take(","))
            arguments.Add(ReadExpression());
        return Closed(Functions.Call(name, arguments));
    }

    private double ReadNumber()
    {
        var start = _at;
        while (IsNamePart(Current) || Current == '.' || (Current is '+' or '-' && _text[_at - 1] is 'e' or 'E'))
            _at++;
        return ((Value)_text[start.._at]).AsNumber() ?? throw SyntaxError();
    }

    private string ReadString()
    {
        var quote = _text[_at++];
        var text = ReadWhile(c => c != quote);
        return Take(quote.ToString()) ? text : throw SyntaxError();
    }

    private string ReadName() => ReadWhile(IsNamePart) is not "" and var name ? name : throw SyntaxError();

    private string ReadWhile(Func<char, bool> belongs)
    {
        var text = new StringBuilder();
        while (_at < _text.Length)
        {
            if (Current == '\\' && _at + 1 < _text.Length && !char.IsAsciiLetterOrDigit(_text[_at + 1]))
                _at++;
            else if (!belongs(Current))
                break;
            text.Append(_text[_at++]);
        }
        return text.ToString();
    }

    private Formula Closed(Formula formula) => Take(")") ? formula : throw SyntaxError();

    private bool Take(string symbol)
    {
        while (Current is ' ' or '\t' or '\r' or '\n')
            _at++;
        if (!_text.AsSpan(_at).StartsWith(symbol, StringComparison.Ordinal))
            return false;
        _at += symbol.Length;
        return true;
    }

    private SearchException SyntaxError() =>
        new($"ERR Syntax error at offset {_at} near '{_text[_at..Math.Min(_at + 20, _text.Length)]}'");
}
