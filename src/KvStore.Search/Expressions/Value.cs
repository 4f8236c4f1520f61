using System.Globalization;
using System.Text;
using KvStore.Commands.Values;
using KvStore.Search.Model;

namespace KvStore.Search.Expressions;

/// <summary>A number, a text, a list or null. The default is a missing value, which replies leave out.</summary>
internal readonly record struct Value
{
    /// <summary>The size of the struct itself.</summary>
    public const int InlineBytes = 16;

    /// <summary>The size of an empty string or array.</summary>
    public const int HeaderBytes = 24;

    private static readonly object NumberTag = new();

    private readonly object? _content;
    private readonly double _number;

    private Value(object content, double number = 0) => (_content, _number) = (content, number);

    public static Value Null { get; } = new(DBNull.Value);

    public bool IsMissing => _content is null;

    /// <summary>Neither missing nor null.</summary>
    public bool Exists => _content is not (null or DBNull);

    public bool IsNumber => ReferenceEquals(_content, NumberTag);

    public string? Text => _content as string;

    public Value[]? Items => _content as Value[];

    public bool IsTrue => IsNumber ? _number != 0 : (Text?.Length ?? Items?.Length) > 0;

    /// <summary>The memory that it would take if it shared nothing.</summary>
    public long Bytes => InlineBytes + _content switch
    {
        string text => HeaderBytes + (2L * text.Length),
        Value[] items => HeaderBytes + items.Sum(static item => item.Bytes),
        _ => 0,
    };

    public static implicit operator Value(double number) => new(NumberTag, number);

    public static implicit operator Value(bool isTrue) => isTrue ? 1 : 0;

    public static implicit operator Value(string? text) => text is null ? Null : new(text);

    public static implicit operator Value(Value[] items) => new(items);

    /// <summary>A total order: absent values, numbers, texts, lists.</summary>
    public static int Compare(Value x, Value y)
    {
        if (x.IsNumber && y.IsNumber)
            return x._number.CompareTo(y._number);
        if (x.Text is not null && y.Text is not null)
            return string.CompareOrdinal(x.Text, y.Text);
        if (x.Items is not { } left || y.Items is not { } right)
            return Rank(x) - Rank(y);
        for (var i = 0; i < Math.Min(left.Length, right.Length); i++)
        {
            if (Compare(left[i], right[i]) is not 0 and var order)
                return order;
        }
        return left.Length - right.Length;

        static int Rank(Value value) => !value.Exists ? 0 : value.IsNumber ? 1 : value.Items is null ? 2 : 3;
    }

    /// <summary>The number that it is or spells, if any.</summary>
    public double? AsNumber() => IsNumber ? _number
        : Text is { } text && DoubleText.TryParse(Encoding.Latin1.GetBytes(text), out var number) ? number : null;

    public double RequireNumber() => AsNumber() ?? throw new SearchException("ERR Could not convert value to a number");

    public string RequireText() =>
        Text ?? throw new SearchException("ERR Invalid type for a string function. Expected string");

    public bool Equals(Value other) => Compare(this, other) == 0;

    public override int GetHashCode() => _content switch
    {
        string text => StringComparer.Ordinal.GetHashCode(text),
        Value[] items => items.Aggregate(0, HashCode.Combine),
        _ => _number.GetHashCode(),
    };

    /// <summary>Prints integers in full, and other numbers with 12 digits, as RediSearch does.</summary>
    public override string ToString() => !IsNumber ? Text ?? "" : _number switch
    {
        double.NaN => "nan",
        double.PositiveInfinity => "inf",
        double.NegativeInfinity => "-inf",
        >= long.MinValue and < long.MaxValue when double.IsInteger(_number) =>
            ((long)_number).ToString(CultureInfo.InvariantCulture),
        _ => _number.ToString("g12", CultureInfo.InvariantCulture),
    };
}
