namespace KvStore.Engine.Downing;

/// <summary>
/// The inputs of the <see cref="DowningRule"/> that outlive a membership. The store writes them, and any thread reads.
/// </summary>
internal sealed class DowningPolicy(long stableAfterMs)
{
    private const string Resolver = "akka.cluster.split-brain-resolver";

    private volatile Func<Member, string?> _votesIn = static _ => "";
    private volatile bool _hasOlderMembers;

    public long StableAfterMs => stableAfterMs;

    /// <summary>Whether a member has a release that runs Akka's resolver instead of the rule.</summary>
    public bool HasOlderMembers => _hasOlderMembers;

    /// <summary>Returns null unless the settings ask for plain <c>keep-majority</c>.</summary>
    /// <param name="config">The node's, without the defaults of Akka.NET.</param>
    public static DowningPolicy? From(Config config) =>
        config.GetString("akka.cluster.downing-provider-class", "")!
            .StartsWith("Akka.Cluster.SBR.SplitBrainResolverProvider", StringComparison.Ordinal)
        && config.GetString($"{Resolver}.active-strategy", "") == "keep-majority"
        && string.IsNullOrEmpty(config.GetString($"{Resolver}.keep-majority.role", ""))
        && config.GetString($"{Resolver}.down-all-when-unstable", "off") is "off" or "false" or "no"
            ? new((long)config.GetTimeSpan($"{Resolver}.stable-after", TimeSpan.FromSeconds(20)).TotalMilliseconds)
            : null;

    public string? VotesIn(Member member) => _votesIn(member);

    public void Update(Func<Member, string?> votesIn, bool hasOlderMembers) =>
        (_votesIn, _hasOlderMembers) = (votesIn, hasOlderMembers);
}
