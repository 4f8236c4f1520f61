using KvStore.Search.Expressions;

namespace KvStore.Search.Tests.Expressions;

/// <summary>Not in the quick tier, which also runs on systems with another C library.</summary>
[Trait("Category", "Gate")]
[Trait("Category", FuzzRuns.Category)]
public sealed class TimeFormatTests
{
    private const string Letters = "aAbBcCdDeFgGhHIjklmMnpPrRStTuUVwWxXyYzZ%Qf";

    // C reads and prints %s in the local zone.
    private static readonly string Seconds = TimeZoneInfo.Local.HasSameRules(TimeZoneInfo.Utc) ? "s" : "S";
    private static readonly int Runs = FuzzRuns.Of(200_000);

    private readonly Random _random = new(78);
    private readonly List<string> _differences = [];

    [LinuxFact]
    public void Timefmt_agrees_with_strftime()
    {
        for (var i = 0; i < Runs; i++)
        {
            var (seconds, format) = (Time(), Format(Letters + Seconds) + Rarely("%|%5|%E"));
            var printed = TimePrinter.Print([seconds, format], new(new())).Text;
            if (printed != Glibc.Print(seconds, format))
                _differences.Add($"{seconds} '{format}': '{printed}', not '{Glibc.Print(seconds, format)}'\n");
        }
        _differences.OrderBy(line => line.Length).Take(20).ShouldBeEmpty();
    }

    [LinuxFact]
    public void Parsetime_agrees_with_strptime_and_timegm()
    {
        var parsed = 0;
        for (var i = 0; i < Runs; i++)
        {
            var format = Rarely($"%{Seconds} ") + Format(i % 3 == 0 ? "YyCmdjUWauIHp" : Letters);
            // For %Ey glibc reads two numbers, and it does not add %Oy to a century.
            format = format.Replace("Ey", "y", StringComparison.Ordinal).Replace("Oy", "y", StringComparison.Ordinal);
            var text = Mutate(Glibc.Print(Time(), format) ?? "");
            if (Glibc.Parse(text, format) is not (var expected, IsDefined: true))
                continue;
            var seconds = TimeParser.Parse([text, format], new(new())).AsNumber();
            if (seconds != expected)
                _differences.Add($"'{text}' '{format}': {seconds}, not {expected}\n");
            parsed += expected is null ? 0 : 1;
        }
        _differences.OrderBy(line => line.Length).Take(20).ShouldBeEmpty();
        parsed.ShouldBeInRange(Runs / 3, Runs * 9 / 10);
    }

    // Near today, near the year 0, or beyond C's years.
    private long Time() => (long)((_random.NextDouble() - 0.4) * _random.GetItems([5e9, 5e9, 5e9, 3e11, 2e17], 1)[0]);

    // Only the last specifier has a modifier, after which glibc's parser misreads some others.
    private string Format(string letters) => string.Concat(
        from left in Enumerable.Range(0, _random.Next(7)).Reverse()
        let options = Rarely("_|-|0|^|#|0_|^#|-^") + Rarely("1|3|12") + (left == 0 ? Rarely("E|O") : "")
        select $"%{options}{letters[_random.Next(letters.Length)]}{Pick("| | |-|:|T|\u00E9")}");

    private string Mutate(string text)
    {
        text = text.Replace("+0000", Pick("Z|+02|-0530|+05:45|+0160|+1"), StringComparison.Ordinal);
        while (text != "" && _random.Next(3) == 0)
        {
            var at = _random.Next(text.Length);
            text = text[..at] + Pick("|0|1|3|6|9| |\t|:|x|\u00A0") + text[(at + _random.Next(2))..];
        }
        return text;
    }

    private string Pick(string choices) => _random.GetItems(choices.Split('|'), 1)[0];

    private string Rarely(string choices) => _random.Next(6) == 0 ? Pick(choices) : "";
}
