using System.Text.Json.Nodes;
using KvStore.Commands.Views.Health;
using KvStore.Serving.Views.Health;

namespace KvStore.Cli.Doctor;

/// <summary>The findings of all nodes: each once, and problems before advice.</summary>
internal sealed class Diagnosis
{
    private readonly string[] _checked;
    private readonly int _members;
    private readonly (string Node, string Summary)[] _cold;
    private readonly List<(Concern Concern, string[] Nodes)> _findings;

    /// <summary>Merges the reports with one concern for each member that gave none.</summary>
    public Diagnosis(IEnumerable<NodeReport> reports, IReadOnlyList<Concern> failures)
    {
        NodeReport[] nodes = [.. reports.OrderBy(static n => n.Name, StringComparer.Ordinal)];
        _checked = [.. nodes.Where(static n => n.WallMs is not null).Select(static n => n.Name)];
        _cold = [.. from n in nodes let line = n.Info["cold_values"] where line is not null select (n.Name, line)];
        _members = nodes.Length + failures.Count;
        _findings =
        [
            .. nodes.SelectMany(ConcernsOf, static (node, concern) => (Concern: concern, Node: node.Name))
                .Concat(failures.Concat(Comparisons.All(nodes)).Select(static c => (Concern: c, Node: "")))
                .GroupBy(static found => KeyOf(found.Concern), StringComparer.Ordinal)
                .Select(static same => (
                    same.MinBy(static found => found.Concern.Check != Concern.Disk).Concern,
                    Nodes: NamesOf(same.Select(static found => found.Node))))
                .OrderBy(static finding => finding.Concern.IsAdvice),
        ];
    }

    public int Problems => _findings.Count(static finding => !finding.Concern.IsAdvice);

    public IEnumerable<string> Lines()
    {
        foreach (var (concern, nodes) in _findings)
        {
            yield return $"{(concern.IsAdvice ? "advice: " : "PROBLEM:")} {concern.Problem}";
            if (nodes.Length > 0 && _members > 1)
                yield return $"   from: {(nodes.Length == _members ? "all nodes" : string.Join(", ", nodes))}";
            yield return $" remedy: {concern.Remedy}";
            yield return "";
        }
        foreach (var (node, summary) in _cold)
            yield return $"{node}: {summary}";
        var part = _checked.Length < _members ? $"{_checked.Length} of " : "";
        var problems = Problems switch { 0 => "no problems", 1 => "1 problem", var count => $"{count} problems" };
        yield return $"checked {part}{_members} {(_members == 1 ? "node" : "nodes")}: {problems}";
    }

    public string Json() => new JsonObject
    {
        ["checked"] = ArrayOf(_checked),
        ["problems"] = Problems,
        ["findings"] = new JsonArray([.. _findings.Select(static finding => new JsonObject
        {
            ["level"] = finding.Concern.IsAdvice ? "advice" : "problem",
            ["check"] = finding.Concern.Check,
            ["problem"] = finding.Concern.Problem,
            ["remedy"] = finding.Concern.Remedy,
            ["from"] = ArrayOf(finding.Nodes),
        })]),
    }.ToJsonString();

    private static JsonArray ArrayOf(string[] names) => new([.. names.Select(static name => JsonValue.Create(name))]);

    private static string[] NamesOf(IEnumerable<string> nodes) =>
        [.. nodes.Where(static name => name.Length > 0).Distinct(StringComparer.Ordinal)];

    // Nodes notice an absence at different times, and so describe it differently. A node's disk explains its silence.
    private static string? KeyOf(Concern concern) =>
        concern is { Check: Concern.AbsentNode or Concern.Disk, Target.Length: > 0 }
            ? concern.Target
            : $"{concern.IsAdvice} {concern.Text}";

    private static IEnumerable<Concern> ConcernsOf(NodeReport node) => node.WallMs is null
        ? [new("versions", "the node's version is too old for kv doctor", "upgrade it; until then, see its console")]
        : ConcernFields.Read(node.Info);
}
