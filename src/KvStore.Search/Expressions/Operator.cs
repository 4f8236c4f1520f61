namespace KvStore.Search.Expressions;

/// <summary>A binary operator. Arithmetic on an absent value has no result; comparing a missing one is false.</summary>
/// <param name="Symbol">How it is written.</param>
/// <param name="Precedence">Higher binds tighter.</param>
/// <param name="Apply">Computes the result.</param>
/// <param name="DecidedBy">The truth of the left operand for which the right one is not evaluated.</param>
internal sealed record Operator(string Symbol, int Precedence, Func<Value, Value, Value> Apply, bool? DecidedBy = null)
{
    public const int ComparisonPrecedence = 3;
    public const int PowerPrecedence = 6;

    /// <summary>A symbol comes before its prefixes.</summary>
    public static IReadOnlyList<Operator> All { get; } =
    [
        new("||", 1, (_, y) => y.IsTrue, DecidedBy: true),
        new("&&", 2, (_, y) => y.IsTrue, DecidedBy: false),
        Comparison("==", (x, y) => x == y),
        Comparison("!=", (x, y) => x != y),
        Comparison("<=", (x, y) => x <= y),
        Comparison(">=", (x, y) => x >= y),
        Comparison("<", (x, y) => x < y),
        Comparison(">", (x, y) => x > y),
        Arithmetic("+", 4, (x, y) => x + y),
        Arithmetic("-", 4, (x, y) => x - y),
        Arithmetic("*", 5, (x, y) => x * y),
        Arithmetic("/", 5, (x, y) => x / y),
        Arithmetic("%", 5, (x, y) => x % y),
        Arithmetic("^", PowerPrecedence, Math.Pow),
    ];

    private static Operator Arithmetic(string symbol, int precedence, Func<double, double, double> apply) =>
        new(symbol, precedence, (x, y) =>
            x.Exists && y.Exists ? apply(x.RequireNumber(), y.RequireNumber()) : default(Value));

    private static Operator Comparison(string symbol, Func<double, double, bool> holds) =>
        new(symbol, ComparisonPrecedence, (x, y) => !x.IsMissing && !y.IsMissing && (x.IsNumber || y.IsNumber
            ? holds(x.AsNumber() ?? double.NaN, y.AsNumber() ?? double.NaN)
            : holds(Value.Compare(x, y), 0)));
}
