using KvStore.Search.Model;

namespace KvStore.Search.Language;

/// <summary>
/// Reads a command's arguments in order. A missing or bad one throws a <see cref="SearchException"/> that names its
/// option.
/// </summary>
internal sealed class ArgumentReader(string[] args, int start = 0)
{
    /// <summary>Bounds a counted list, unless its option has a limit of its own.</summary>
    public const int MaxListLength = 4096;

    private int _position = start;

    public bool IsAtEnd => _position >= args.Length;

    public string? Peek(int ahead = 0) => _position + ahead < args.Length ? args[_position + ahead] : null;

    /// <summary>Consumes the next argument if it is this keyword, in any case.</summary>
    public bool Take(string keyword)
    {
        if (!keyword.Equals(Peek(), StringComparison.OrdinalIgnoreCase))
            return false;
        _position++;
        return true;
    }

    public string Next(string option) =>
        IsAtEnd ? throw Literal.Bad(option, "an argument is missing") : args[_position++];

    public int Integer(string option, int min = 0, int max = int.MaxValue) =>
        Literal.Integer(Next(option), option, min, max);

    public double Number(string option, double min, double max) => Literal.Number(Next(option), option, min, max);

    /// <summary>Reads a count, and that many arguments.</summary>
    public string[] List(string option, int maxLength = MaxListLength)
    {
        var count = Integer(option, 0, maxLength);
        if (count > args.Length - _position)
            throw Literal.Bad(option, $"expected {count} arguments");
        _position += count;
        return args[(_position - count).._position];
    }

    /// <summary>The error for the next argument, which may be one of RediSearch's options that are not built.</summary>
    public SearchException Unexpected(params ReadOnlySpan<string> unsupported)
    {
        foreach (var option in unsupported)
        {
            if (Take(option))
                return SearchException.Unsupported(option);
        }
        return new($"Unknown argument `{Literal.Excerpt(Peek())}`");
    }
}
