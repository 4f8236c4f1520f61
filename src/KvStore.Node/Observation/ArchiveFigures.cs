using KvStore.Commands.Views.Health;

namespace KvStore.Node.Observation;

/// <summary>The state of a group's archive, as one node sees it.</summary>
/// <param name="LagSeconds">The age of its latest moment; -1 without an archive.</param>
/// <param name="Gaps">The number of periods within it that cannot be restored.</param>
/// <param name="LastError">Why this node's last attempt failed; empty if it did not.</param>
public sealed record ArchiveFigures(long LagSeconds, int Gaps, string LastError)
{
    /// <summary>Allows for a failover, and for a node that only watches the archive. As in ops/alerts.yml.</summary>
    private const int MaxLagSeconds = 60;

    /// <summary>A node without an archive.</summary>
    public static ArchiveFigures None { get; } = new(-1, 0, "");

    internal IEnumerable<Concern> Concerns()
    {
        const string Remedy = "check kv.archive.folder and the access to it on every node, before the history expires";
        if (LastError.Length > 0)
            yield return new("archive", $"archiving fails: {LastError}", Remedy);
        else if (LagSeconds > MaxLagSeconds)
            yield return new("archive", $"the archive lacks the last {LagSeconds} s", Remedy);
        if (Gaps > 0)
            yield return new("archive", $"the archive has {Gaps} {(Gaps == 1 ? "gap" : "gaps")}",
                "kv history shows what can be restored; keep more history (kv.history) to bridge longer outages");
    }
}
