namespace KvStore.Simulator.Cluster;

/// <summary>The failure of one node in a run with single losses, from its first failing link to its return.</summary>
/// <param name="from">When it begins.</param>
/// <param name="backAt">When its process starts or resumes.</param>
internal sealed class Outage(TimeSpan from, TimeSpan backAt)
{
    public TimeSpan From => from;

    public TimeSpan BackAt => backAt;

    /// <summary>When the node had rejoined its group and served again; the maximum until then.</summary>
    public TimeSpan Until { get; set; } = TimeSpan.MaxValue;

    /// <summary>When another node took over from it; null if it was a follower, or none did.</summary>
    public TimeSpan? SucceededAt { get; set; }

    public bool IsOver => Until != TimeSpan.MaxValue;
}
