using KvStore.DataTypes.Geo;
using KvStore.Search.Model;

namespace KvStore.Search.Expressions;

/// <summary>The functions of expressions. Most have no result if an argument is absent.</summary>
internal static class Functions
{
    private static readonly Dictionary<string, Function> ByName = new(StringComparer.OrdinalIgnoreCase)
    {
        ["exists"] = new(1, 1, (args, _) => args[0].Exists, AcceptsAbsent: true),
        ["to_number"] = new(1, 1, (args, _) => args[0].RequireNumber()),
        ["to_str"] = new(1, 1, (args, _) => args[0].ToString()),
        ["abs"] = OfNumber(Math.Abs),
        ["ceil"] = OfNumber(Math.Ceiling),
        ["floor"] = OfNumber(Math.Floor),
        ["exp"] = OfNumber(Math.Exp),
        ["log"] = OfNumber(Math.Log),
        ["log2"] = OfNumber(Math.Log2),
        ["sqrt"] = OfNumber(Math.Sqrt),
        ["lower"] = new(1, 1, (args, _) => StringFunctions.SwapCase(args[0].Text, char.IsAsciiLetterUpper)),
        ["upper"] = new(1, 1, (args, _) => StringFunctions.SwapCase(args[0].Text, char.IsAsciiLetterLower)),
        ["strlen"] = new(1, 1, (args, _) => args[0].RequireText().Length),
        ["startswith"] = new(2, 2, (args, _) =>
            args[0].RequireText().StartsWith(args[1].RequireText(), StringComparison.Ordinal)),
        ["contains"] = new(2, 2, StringFunctions.CountOccurrences),
        ["substr"] = new(3, 3, (args, _) =>
            StringFunctions.Slice(args[0].RequireText(), (int)args[1].RequireNumber(), (int)args[2].RequireNumber())),
        ["format"] = new(1, int.MaxValue, StringFunctions.Format, AcceptsAbsent: true),
        ["split"] = new(1, 3, StringFunctions.Split),
        ["timefmt"] = new(1, 2, TimePrinter.Print),
        ["parsetime"] = new(2, 2, TimeParser.Parse),
        ["minute"] = OfTime(time => time.RoundDown(TimeSpan.SecondsPerMinute)),
        ["hour"] = OfTime(time => time.RoundDown(TimeSpan.SecondsPerHour)),
        ["day"] = OfTime(time => time.RoundDown(TimeSpan.SecondsPerDay)),
        ["month"] = OfTime(time => CalendarTime.Of(time.Year, time.InCycle.Month, 1).Seconds),
        ["dayofweek"] = OfTime(time => (int)time.InCycle.DayOfWeek),
        ["dayofmonth"] = OfTime(time => time.InCycle.Day),
        ["dayofyear"] = OfTime(time => time.InCycle.DayOfYear - 1),
        ["monthofyear"] = OfTime(time => time.InCycle.Month - 1),
        ["year"] = OfTime(time => time.Year),
        ["geodistance"] = new(2, 4, (args, _) => Meters(args)),
    };

    public static Formula Call(string name, List<Formula> arguments)
    {
        if (name.Equals("matched_terms", StringComparison.OrdinalIgnoreCase))
            throw SearchException.Unsupported(name);
        if (name.Equals("case", StringComparison.OrdinalIgnoreCase))
        {
            return arguments is [var condition, var then, var otherwise]
                ? (row, allowance) => (condition(row, allowance).IsTrue ? then : otherwise)(row, allowance)
                : throw WrongCount(name);
        }
        if (!ByName.TryGetValue(name, out var function))
            throw new SearchException($"ERR Unknown function name '{name}'");
        if (arguments.Count < function.MinArguments || arguments.Count > function.MaxArguments)
            throw WrongCount(name);
        return (row, allowance) =>
        {
            var values = new Value[arguments.Count];
            for (var i = 0; i < values.Length; i++)
            {
                values[i] = arguments[i](row, allowance);
                if (!values[i].Exists && !function.AcceptsAbsent)
                    return values[i];
            }
            return allowance.Keep(function.Body(values, allowance));
        };
    }

    private static SearchException WrongCount(string name) =>
        new($"ERR wrong number of arguments for function '{name}'");

    private static Function OfNumber(Func<double, double> body) =>
        new(1, 1, (args, _) => body(args[0].AsNumber() ?? double.NaN));

    private static Function OfTime(Func<CalendarTime, double> body) =>
        new(1, 1, (args, _) =>
            CalendarTime.Of(Math.Floor(args[0].AsNumber() ?? double.NaN)) is { } time ? body(time) : Value.Null);

    // Each of the two places is either "longitude,latitude" or two numbers.
    private static double Meters(Value[] args)
    {
        var degrees = args
            .SelectMany(arg => arg.Text?.Split([',', ' '], 2).Select(part => (Value)part.Trim()) ?? [arg])
            .Select(part => part.AsNumber() ?? double.NaN)
            .ToArray();
        return degrees is [var x1, var y1, var x2, var y2]
            ? Math.Round(new GeoPoint(x1, y1).MetersTo(new GeoPoint(x2, y2)), 2, MidpointRounding.AwayFromZero)
            : double.NaN;
    }

    private sealed record Function(int MinArguments, int MaxArguments, Formula Body, bool AcceptsAbsent = false);
}
