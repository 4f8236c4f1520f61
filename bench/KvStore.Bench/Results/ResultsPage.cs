using System.Globalization;
using System.Text;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Results;

/// <summary>Collects a run's parts as results.md: the setup, the summary, and then each part's tables.</summary>
/// <param name="command">The command line that repeats the run.</param>
/// <param name="rounds">How many samples each median has.</param>
/// <param name="noise">The machine's steadiness.</param>
internal sealed class ResultsPage(string command, int rounds, Noise noise)
{
    private readonly List<Figure> _figures = [];
    private readonly StringBuilder _sections = new();
    private readonly Dictionary<Peer, string> _versions = [];

    public bool HasSummary { get; init; }

    public bool HasClusterSummary { get; init; }

    private List<SummaryRow> SummaryRows => HasSummary ? Summary.RowsOf(_figures) : [];

    /// <summary>Adds a part's notes and tables, and returns them.</summary>
    public async Task<string> AddAsync(string heading, IEnumerable<string> notes, IReadOnlyList<Figure> figures)
    {
        _figures.AddRange(figures);
        foreach (var peer in Peer.All.Where(p => figures.Any(f => p.Runs(f.Server) || p.Runs(f.Row))))
        {
            if (!_versions.ContainsKey(peer))
                _versions[peer] = await peer.DescribeAsync();
        }
        var tables = figures.GroupBy(static f => f.Unit, StringComparer.Ordinal)
            .Select(static f => Report.Table([.. f]));
        return AddSection(heading, string.Join('\n', notes.Select(static note => $"{note}\n").Concat(tables)));
    }

    /// <summary>Notes that a part has failed, and returns the note.</summary>
    public string AddFailure(string heading, Exception error) =>
        AddSection(heading, $"Failed: {error.Message.Split('\n')[0]}\n");

    /// <summary>The setup and, if the run has rows for it, the summary.</summary>
    public string Head()
    {
        var versions = Peer.All.Where(_versions.ContainsKey).Select(peer => _versions[peer]);
        var rows = SummaryRows;
        return $"""
            `{command}`, {DateTime.UtcNow:yyyy-MM-dd}

            * Hardware: {Hardware()}.
            * Versions: {string.Join(", ", versions.Append($".NET {Environment.Version}"))}.
            * Figures are medians of {rounds} {(rounds == 1 ? "round" : "rounds")}. Noise: {noise}.

            """ + (rows.Count == 0 ? "" : $"\n{Summary.Table(rows)}")
            + (HasClusterSummary ? ClusterSummary.Tables(_figures) : "");
    }

    /// <summary>Writes results.md, and results.svg if there is a summary.</summary>
    public async Task WriteAsync(DirectoryInfo folder)
    {
        folder.Create();
        var rows = SummaryRows;
        var image = rows.Count == 0 ? "" : "![The summary as a plot](results.svg)\n\n";
        var text = $"# Measured\n\n{Head()}\n{image}{_sections}";
        await File.WriteAllTextAsync(Path.Combine(folder.FullName, "results.md"), $"{text.TrimEnd()}\n");
        if (rows.Count > 0)
            await File.WriteAllTextAsync(Path.Combine(folder.FullName, "results.svg"), Plot.Draw(rows));
    }

    private static string Hardware()
    {
        var memoryKiB = long.Parse(Field("/proc/meminfo", "MemTotal")!.Split(' ')[0], CultureInfo.InvariantCulture);
        return $"{Field("/proc/cpuinfo", "model name") ?? "unknown CPU"}, "
            + $"{Environment.ProcessorCount} cores for the client and all servers, {memoryKiB / 1048576.0:0} GiB, "
            + $"Linux {File.ReadAllText("/proc/sys/kernel/osrelease").Trim()}";
    }

    private static string? Field(string path, string name) => File.ReadLines(path)
        .FirstOrDefault(line => line.StartsWith(name, StringComparison.Ordinal))?.Split(':', 2)[1].Trim();

    private string AddSection(string heading, string body)
    {
        var section = $"## {heading}\n\n{body}\n";
        _sections.Append(section);
        return section;
    }
}
