namespace KvStore.Simulator.Runtime;

/// <summary>
/// The randomness of a run: from its seed a stream for each purpose, so that a fault less, when a schedule is shrunk,
/// changes what follows from it and not what every client does.
/// </summary>
internal sealed class Streams(long seed)
{
    /// <summary>The ranges of the run, and the schedule of faults.</summary>
    public Random Plan { get; } = Of(seed, 1);

    /// <summary>The order in which actors run.</summary>
    public Random Turns { get; } = Of(seed, 2);

    /// <summary>Delays and losses of messages.</summary>
    public Random Network { get; } = Of(seed, 3);

    /// <summary>What clients do, and when.</summary>
    public Random Clients { get; } = Of(seed, 4);

    /// <summary>Incarnation ids, uids and hash seeds.</summary>
    public Random Identities { get; } = Of(seed, 5);

    /// <summary>
    /// What checks look at where they can't look at everything: what they draw changes nothing that happens.
    /// </summary>
    public Random Checks { get; } = Of(seed, 6);

    /// <summary>The choices of a plan above level leader.</summary>
    public Random Consensus { get; } = Of(seed, 7);

    /// <summary>When the voters of a run above level one are changed.</summary>
    public Random Voters { get; } = Of(seed, 8);

    /// <summary>Which runs have an operator's mishap, and which wait for a majority.</summary>
    public Random Mishaps { get; } = Of(seed, 9);

    /// <summary>The levels and the additional faults of a run at level leader.</summary>
    public Random Leader { get; } = Of(seed, 10);

    /// <summary>The sizes of the groups of a run.</summary>
    public Random Groups { get; } = Of(seed, 11);

    /// <summary>The rebalances of a run with groups, and the faults that target them.</summary>
    public Random Moves { get; } = Of(seed, 12);

    /// <summary>Suspensions, one-way cuts, wrong membership events and accepted damage.</summary>
    public Random Hazards { get; } = Of(seed, 21);

    /// <summary>The groups and spares that join and leave, and the cuts between groups.</summary>
    public Random GroupChanges { get; } = Of(seed, 22);

    /// <summary>The disasters of a run with groups, or the settings that prevent them.</summary>
    public Random Disasters { get; } = Of(seed, 23);

    /// <summary>The jumps of wall clocks.</summary>
    public Random Clocks { get; } = Of(seed, 24);

    /// <summary>Which logs are shortened, and when.</summary>
    public Random ShortenedLogs { get; } = Of(seed, 41);

    /// <summary>The partition after which a forgotten minority returns.</summary>
    public Random Returns { get; } = Of(seed, 57);

    /// <summary>The whole plan of a liveness run.</summary>
    public Random Liveness { get; } = Of(seed, 58);

    /// <summary>The bandwidths and heavy clients of an overload run.</summary>
    public Random Overload { get; } = Of(seed, 76);

    /// <summary>The changes of size, or the mishap, of a run that begins with one node.</summary>
    public Random Growth { get; } = Of(seed, 87);

    /// <summary>When nodes are upgraded, and which go back.</summary>
    public Random Upgrades { get; } = Of(seed, 30);

    /// <summary>The thresholds and the rates of faults in a run with cold values.</summary>
    public Random ColdPlan { get; } = Of(seed, 91);

    /// <summary>The memory for values at each start of a node.</summary>
    public Random ColdLimits { get; } = Of(seed, 92);

    /// <summary>The faults that aim at cold values.</summary>
    public Random ColdFaults { get; } = Of(seed, 93);

    /// <summary>The resets and the loss of a run with bad links.</summary>
    public Random BadLinks { get; } = Of(seed, 94);

    /// <summary>The sizes and the lost nodes of a run that waits for copies.</summary>
    public Random Losses { get; } = Of(seed, 95);

    /// <summary>The first and second faults of a run with faults during recovery.</summary>
    public Random Recoveries { get; } = Of(seed, 96);

    /// <summary>The settings of such a run.</summary>
    public Random Settings { get; } = Of(seed, 97);

    /// <summary>Which losses are freezes or quick restarts, and which groups have two nodes.</summary>
    public Random Outages { get; } = Of(seed, 98);

    /// <summary>The sizes and episodes of a run with damaged sectors.</summary>
    public Random Damage { get; } = Of(seed, 99);

    /// <summary>Latencies and faults of a disk's reads of cold values.</summary>
    public static Random ValueReads(long seed, int machine) => Of(seed, 1_000 + machine);

    /// <summary>Latencies of a disk, and what a crash leaves on it.</summary>
    public static Random Disk(long seed, int machine) => Of(seed, 100 + machine);

    // SplitMix64's finalizer: neighbouring seeds give streams that have nothing in common.
    private static Random Of(long seed, int purpose)
    {
        var z = (ulong)seed + ((ulong)purpose * 0x9E3779B97F4A7C15);
        z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9;
        z = (z ^ (z >> 27)) * 0x94D049BB133111EB;
        return new Random((int)(z ^ (z >> 31)));
    }
}
