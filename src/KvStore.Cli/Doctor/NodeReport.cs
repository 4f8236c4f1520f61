using KvStore.Serving.Views.Health;

namespace KvStore.Cli.Doctor;

/// <summary>A node's INFO, and when it was asked for and received, by the monotonic clock of <c>kv</c>.</summary>
internal sealed record NodeReport(InfoFields Info, long AskedMs, long AnsweredMs)
{
    public string Name => Info["node_name"] ?? "";

    /// <summary>Its wall clock; null if it has no <c>INFO doctor</c>.</summary>
    public long? WallMs => Info.Number("wall_clock_ms");

    /// <summary>The estimate of its wall clock when the monotonic clock was 0, as in Cristian's algorithm.</summary>
    public long OriginMs => WallMs.GetValueOrDefault() - AskedMs - UncertaintyMs;

    /// <summary>The largest error of <see cref="OriginMs"/>.</summary>
    public long UncertaintyMs => (AnsweredMs - AskedMs) / 2;
}
