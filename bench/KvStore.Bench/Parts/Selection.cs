using KvStore.Bench.Results;

namespace KvStore.Bench.Parts;

/// <summary>Several parts under one name, narrowed to the rows of a summary.</summary>
internal sealed record Selection(string Name, string Title, IReadOnlyList<Workload> Workloads, Pacing Pacing)
{
    // Parts that count keys use 400,000 instead of a million, which leaves time for rounds.
    private const double KeyScale = 0.4;

    public static Selection Peers { get; } =
        new("peers", "The rows of the summary", Workload.All, new(SampleSeconds: 1, MaxWarmUpSeconds: 15));

    public static Selection Cluster { get; } =
        new("cluster", "Replication, forwarding, commits and job queues", Workload.OfCluster, Pacing.Brief);

    public static IReadOnlyList<Selection> All { get; } = [Peers, Cluster];

    /// <summary>Returns the narrowed parts, in the order of the summaries. A shared part runs once.</summary>
    public static IEnumerable<Part> PartsOf(Selection[] selections, IReadOnlyList<Part> all, string rowText) =>
        selections.SelectMany(static s => s.Workloads)
            .Where(w => (w.Row ?? "").Contains(rowText, StringComparison.Ordinal))
            .GroupBy(static w => w.Part, StringComparer.Ordinal)
            .Select(workloads => selections[0].Narrow(all.Single(part => part.Name == workloads.Key), [.. workloads]));

    private Part Narrow(Part part, Workload[] workloads) => part with
    {
        RunAsync = async bench =>
        {
            var scale = bench.Scale * (Lifecycle.SizedByKeys.Contains(part) ? KeyScale : 1);
            var figures = await part.RunAsync(bench with { Only = workloads, Pacing = Pacing, Scale = scale });
            // Workloads refer to rows by name, so a renamed row must not vanish from the summary unnoticed.
            bool IsLost(Workload w) => !w.IsOptional && !figures.Exists(f => w.Covers(f) && f.Server == w.Ours);
            return workloads.FirstOrDefault(IsLost) is { } lost
                ? throw new InvalidOperationException($"'{lost.Ours}' was not measured for '{lost.Label}'.")
                : figures;
        },
    };
}
