namespace KvStore.Engine.Downing;

/// <summary>
/// The inputs of the <see cref="DowningRule"/> that outlive a membership. The store writes them, and any thread reads.
/// </summary>
internal sealed class DowningPolicy(long stableAfterMs)
{
    private const string Resolver = "akka.cluster.split-brain-resolver";

    private volatile Func<Member, string?> _votesIn = static m => m.Status == MemberStatus.Joining ? null : "";
    private volatile Func<Member, bool> _isUnheard = static _ => false;

    public long StableAfterMs => stableAfterMs;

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

    /// <summary>A view with the store's knowledge. The caller adds that of the gossip.</summary>
    public MemberView View(Member member) =>
        new(member.UniqueAddress, member.Status, _votesIn(member)) { IsUnheard = _isUnheard(member) };

    public void Update(Func<Member, string?> votesIn, Func<Member, bool> isUnheard) =>
        (_votesIn, _isUnheard) = (votesIn, isUnheard);
}
