namespace KvStore.Engine.Membership;

/// <summary>The nodes that a membership asks to let it in, and how long it waits for them.</summary>
/// <param name="Seeds">In order; only the first may found a cluster.</param>
/// <param name="Timeout">
/// Akka's <c>seed-node-timeout</c>: the first seed founds a cluster after it, and any other asks again.
/// </param>
internal sealed record SeedPlan(IReadOnlyList<Address> Seeds, TimeSpan Timeout)
{
    private static readonly TimeSpan AskEvery = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan DefaultFoundingWait = TimeSpan.FromSeconds(5);

    // Akka.NET has no value for "never".
    private static readonly TimeSpan Never = TimeSpan.FromDays(3650);

    /// <summary>Whether this node founds a cluster only when all others have answered that they are in none.</summary>
    public bool AwaitsAllAnswers => Timeout == Never;

    /// <summary>The plan of a node that has just started.</summary>
    /// <param name="config">The node's.</param>
    /// <param name="self">Its address; null where the port is not known yet, so that it can't be a seed.</param>
    public static SeedPlan AtStart(Config config, Address? self)
    {
        var seeds = Configured(config);
        var isFirst = seeds.Count > 0 && seeds[0] == self;
        // The node's configuration does not include Akka's defaults, and without them the wait would be zero.
        var wait = config.GetTimeSpan("akka.cluster.seed-node-timeout", DefaultFoundingWait);
        return new SeedPlan(seeds, isFirst ? wait : AskEvery);
    }

    /// <summary>
    /// The plan of a downed node on the stock transport, which cannot carry the probes that elect a founder. It asks
    /// all seeds and former members. The head of that list founds a cluster once all others have answered that they
    /// are in none: the first seed; without seeds, a node that starts alone, or the lowest address.
    /// </summary>
    public static SeedPlan ToRejoinWithoutElection(Config config, Address self, IEnumerable<Address> formerMembers)
    {
        var seeds = Configured(config);
        var former = Sorted(formerMembers);
        Address[] asked = seeds.Count > 0 ? [.. seeds, .. former]
            : config.GetBoolean("kv.cluster.start-alone") ? [self, .. former]
            : [.. Sorted(former.Append(self))];
        return new SeedPlan([.. asked.Distinct()], asked[0] == self ? Never : AskEvery);
    }

    /// <summary>The plan of a node that was downed, or moves: it asks other nodes, and founds nothing.</summary>
    public static SeedPlan ToAsk(IEnumerable<Address> members) => new([.. members], AskEvery);

    /// <summary>The plan as Akka.NET's settings.</summary>
    public Config ToConfig() => ConfigurationFactory.ParseString($"""
        akka.cluster.seed-nodes = [{string.Join(", ", Seeds.Select(static seed => $"\"{seed}\""))}]
        akka.cluster.seed-node-timeout = {(long)Timeout.TotalMilliseconds}ms
        """);

    private static List<Address> Configured(Config config) =>
        [.. config.GetStringList("akka.cluster.seed-nodes", []).Select(Address.Parse)];

    private static List<Address> Sorted(IEnumerable<Address> addresses) =>
        [.. addresses.OrderBy(static address => address.ToString(), StringComparer.Ordinal)];
}
