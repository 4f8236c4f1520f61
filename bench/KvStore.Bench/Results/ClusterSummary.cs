using KvStore.Bench.Servers;

namespace KvStore.Bench.Results;

/// <summary>Condenses a run to <see cref="Workload.OfCluster"/>, with a table for each part and peer.</summary>
internal static class ClusterSummary
{
    public static string Tables(IReadOnlyList<Figure> figures)
    {
        Figure? Find(Workload workload, string server) =>
            figures.FirstOrDefault(f => workload.Covers(f) && f.Server == server);
        var rows =
            from workload in Workload.OfCluster
            from name in workload.Against!
            let peer = Find(workload, name)
            let ours = Find(workload, workload.Ours)
            let other = Find(workload, Contender.BaseOf(workload.Ours))
            where peer is not null && ours is not null
            select (
                Head: Head(workload, name, other is null ? [workload.Ours] : [workload.Ours, "base"]),
                Line: $"| {workload.Label} | {Report.Short(peer.Median)}/s |{Cells(ours, peer)}{Cells(other, peer)}\n");
        return string.Concat(rows.GroupBy(static row => row.Head, static row => row.Line, StringComparer.Ordinal)
            .Select(static table => table.Key + string.Concat(table)));
    }

    private static string Head(Workload workload, string peer, string[] builds) =>
        $"\n| `{workload.Part}` | {peer} |"
        + string.Concat(builds.Select(static build => $" {build} | × rate | × p99 ↓ | × CPU ↓ |"))
        + $"\n|---|--:|{string.Concat(builds.Select(static _ => "--:|--:|--:|--:|"))}\n";

    private static string Cells(Figure? ours, Figure peer) => ours is null
        ? ""
        : $" {Report.Short(ours.Median)}/s | {ours.RatioTo(peer).Median:0.00} |"
            + $" {ours.RatioOf(Figure.P99, peer):0.00} | {ours.RatioOf(Figure.Cpu, peer):0.00} |";
}
