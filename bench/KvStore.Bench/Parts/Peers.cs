using KvStore.Bench.Results;

namespace KvStore.Bench.Parts;

/// <summary>The parts behind <c>bench/run peers</c>: other parts, narrowed to the rows of the summary.</summary>
internal static class Peers
{
    public const string Name = "peers";

    // Parts that count keys use 400,000 instead of a million, which leaves time for rounds.
    private const double KeyScale = 0.4;

    private static readonly Pacing Pacing = new(SampleSeconds: 1, MaxWarmUpSeconds: 15);

    /// <summary>Returns the narrowed parts, in the order of the summary.</summary>
    public static IEnumerable<Part> From(IReadOnlyList<Part> all) =>
        Workload.All.GroupBy(static w => w.Part, StringComparer.Ordinal)
            .Select(workloads => Narrow(all.Single(part => part.Name == workloads.Key), [.. workloads]));

    private static Part Narrow(Part part, Workload[] workloads) => part with
    {
        RunAsync = async bench =>
        {
            var scale = bench.Scale * (Lifecycle.SizedByKeys.Contains(part) ? KeyScale : 1);
            var figures = await part.RunAsync(bench with { Only = workloads, Pacing = Pacing, Scale = scale });
            // Workloads refer to rows by name, so a renamed row must not vanish from the summary unnoticed.
            return workloads.FirstOrDefault(w => !figures.Exists(f => w.Covers(f) && f.Server == w.Ours)) is { } lost
                ? throw new InvalidOperationException($"'{lost.Ours}' was not measured for '{lost.Label}'.")
                : figures;
        },
    };
}
