using System.Globalization;
using KvStore.Simulator.Checks;
using KvStore.Simulator.Runs;

namespace KvStore.Simulator.Commands;

/// <summary>Counts how many runs of a sweep each invariant has judged, and why it did not judge the others.</summary>
internal sealed class JudgementTable
{
    /// <summary>The share that an invariant must judge, of the runs in which it had something to check.</summary>
    public const int DefaultMinPercent = 50;

    /// <summary>The same for runs that leave the fault model on purpose.</summary>
    public const int DisasterMinPercent = 10;

    /// <summary>With fewer excused runs than this, a low share may be chance.</summary>
    private const int MinExcusedRuns = 6;

    private readonly OrderedDictionary<string, Row> _rows = new(StringComparer.Ordinal);
    private long _runs;
    private long _complete;

    public void Add(RunResult result)
    {
        _runs++;
        _complete += result.GotEveryCheck ? 1 : 0;
        foreach (var judgement in result.Judgements)
        {
            _rows.TryAdd(judgement.Invariant, new());
            _rows[judgement.Invariant].Add(judgement);
        }
    }

    /// <summary>A sentence for each invariant that has judged too small a share of its runs.</summary>
    public List<string> Shortfalls(int minPercent, int minExcusedRuns = MinExcusedRuns) =>
    [
        .. from row in _rows
           where row.Value[Standing.Excused] >= minExcusedRuns && row.Value.Percent < minPercent
           select string.Create(
               CultureInfo.InvariantCulture,
               $"'{row.Key}' has judged {row.Value.Percent} % of its runs, and must judge {minPercent} %"),
    ];

    public void Write(TextWriter output)
    {
        Line(output, $"{"invariant",-32}{"judged",7}{"excused",9}{"share",7}{"idle",7}{"n/a",7}");
        foreach (var (name, row) in _rows.Where(row => row.Value[Standing.NotApplicable] < _runs))
        {
            var (judged, idle) = (row[Standing.Judged], row[Standing.Idle]);
            var (other, excused) = (row[Standing.NotApplicable], row[Standing.Excused]);
            Line(output, $"{name,-32}{judged,7}{excused,9}{row.Percent,5} %{idle,7}{other,7}");
            foreach (var (gap, runs) in row.Gaps)
                Line(output, $"{runs,6} {gap}");
        }
        var others = _rows.Where(row => row.Value[Standing.NotApplicable] == _runs).ToList();
        if (others.Count > 0)
            output.WriteLine($"not in this mode: {string.Join(", ", others.Select(static row => row.Key))}");
        Line(output, $"every check {_complete} of {_runs} runs, {PercentOf(_complete, _runs)} %");
    }

    private static void Line(TextWriter output, FormattableString text) =>
        output.WriteLine(text.ToString(CultureInfo.InvariantCulture));

    // Rounded down, so that 100 means all.
    private static long PercentOf(long part, long whole) => 100 * part / Math.Max(whole, 1);

    private sealed class Row
    {
        private readonly Dictionary<Standing, long> _runs = [];

        /// <summary>The number of runs with each excuse and omission.</summary>
        public SortedDictionary<string, long> Gaps { get; } = new(StringComparer.Ordinal);

        public long Percent => PercentOf(this[Standing.Judged], this[Standing.Judged] + this[Standing.Excused]);

        public long this[Standing standing] => _runs.GetValueOrDefault(standing);

        public void Add(Judgement judgement)
        {
            // An invariant that has omitted all that it met was not idle.
            var standing =
                judgement is { Standing: Standing.Idle, Omissions.Count: > 0 } ? Standing.Excused : judgement.Standing;
            _runs[standing] = this[standing] + 1;
            var gaps = judgement.Excuses.Select(static reason => $"excused: {reason}")
                .Concat(judgement.Omissions.Select(static kind => $"omitted: {kind}"));
            foreach (var gap in gaps)
                Gaps[gap] = Gaps.GetValueOrDefault(gap) + 1;
        }
    }
}
