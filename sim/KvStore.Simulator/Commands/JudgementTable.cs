using System.Globalization;
using KvStore.Simulator.Checks;
using KvStore.Simulator.Runs;

namespace KvStore.Simulator.Commands;

/// <summary>Counts how many runs of a sweep each invariant has judged, and why it did not judge the others.</summary>
internal sealed class JudgementTable
{
    private readonly OrderedDictionary<string, Dictionary<Judgement, long>> _rows = new(StringComparer.Ordinal);
    private long _runs;
    private long _complete;

    public void Add(RunResult result)
    {
        _runs++;
        _complete += result.GotEveryCheck ? 1 : 0;
        foreach (var judgement in result.Judgements)
        {
            _rows.TryAdd(judgement.Invariant, []);
            var row = _rows[judgement.Invariant];
            row[judgement] = row.GetValueOrDefault(judgement) + 1;
        }
    }

    public void Write(TextWriter output)
    {
        Line(output, $"{"invariant",-32}{"judged",7}{"share",7}{"idle",7}{"n/a",7}{"excused",9}");
        foreach (var (name, row) in _rows.Where(row => Count(row.Value, Standing.NotApplicable) < _runs))
        {
            var (judged, idle) = (Count(row, Standing.Judged), Count(row, Standing.Idle));
            var (other, excused) = (Count(row, Standing.NotApplicable), Count(row, Standing.Excused));
            Line(output, $"{name,-32}{judged,7}{Percent(judged),5} %{idle,7}{other,7}{excused,9}{Excuses(row)}");
        }
        var others = _rows.Where(row => Count(row.Value, Standing.NotApplicable) == _runs).ToList();
        if (others.Count > 0)
            output.WriteLine($"not in this mode: {string.Join(", ", others.Select(static row => row.Key))}");
        Line(output, $"every check {_complete} of {_runs} runs, {Percent(_complete)} %");
    }

    private static long Count(Dictionary<Judgement, long> row, Standing standing) =>
        row.Where(cell => cell.Key.Standing == standing).Sum(static cell => cell.Value);

    private static string Excuses(Dictionary<Judgement, long> row) => string.Concat(
        row.Where(static cell => cell.Key.Excuse is not null)
            .OrderByDescending(static cell => cell.Value)
            .Select(static cell => string.Create(CultureInfo.InvariantCulture, $"  ({cell.Value} {cell.Key.Excuse})")));

    private static void Line(TextWriter output, FormattableString text) =>
        output.WriteLine(text.ToString(CultureInfo.InvariantCulture));

    // Rounded down, so that 100 means all.
    private long Percent(long runs) => 100 * runs / Math.Max(_runs, 1);
}
