using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Messages;

/// <summary>
/// What becomes of a write that finds more memory in use than <see cref="ReplicaSettings.MemoryLimitBytes"/>.
/// </summary>
public enum EvictionPolicy
{
    /// <summary>It is refused; the database keeps what it has.</summary>
    NoEviction = 0,

    /// <summary>Keys that were not used for long are deleted to make room for it; the database is a cache.</summary>
    AllKeysLru = 1,

    /// <summary>The keys that are used least often are deleted.</summary>
    AllKeysLfu = 2,

    /// <summary>Any keys are deleted.</summary>
    AllKeysRandom = 3,

    /// <summary>As <see cref="AllKeysLru"/>, among the keys with an expiry.</summary>
    VolatileLru = 4,

    /// <summary>As <see cref="AllKeysLfu"/>, among the keys with an expiry.</summary>
    VolatileLfu = 5,

    /// <summary>Any keys with an expiry are deleted.</summary>
    VolatileRandom = 6,

    /// <summary>The keys that expire first are deleted.</summary>
    VolatileTtl = 7,
}

/// <summary>The names and meanings of the policies.</summary>
public static class EvictionPolicies
{
    private static readonly string[] ByNumber =
    [
        "noeviction", "allkeys-lru", "allkeys-lfu", "allkeys-random",
        "volatile-lru", "volatile-lfu", "volatile-random", "volatile-ttl",
    ];

    /// <summary>Redis's names.</summary>
    public static IReadOnlyList<string> Names => ByNumber;

    /// <summary>The policy of a name; null if there is none.</summary>
    public static EvictionPolicy? Find(string name) =>
        Array.IndexOf(ByNumber, name) is >= 0 and var number ? (EvictionPolicy)number : null;

    /// <summary>Redis's name for it.</summary>
    public static string Name(this EvictionPolicy policy) => ByNumber[(int)policy];

    /// <summary>Whether it spares the keys without an expiry.</summary>
    public static bool IsVolatile(this EvictionPolicy policy) => policy >= EvictionPolicy.VolatileLru;

    /// <summary>Which keys go first; null if none do.</summary>
    public static EvictionOrder? Order(this EvictionPolicy policy) => policy switch
    {
        EvictionPolicy.NoEviction => null,
        EvictionPolicy.AllKeysLru or EvictionPolicy.VolatileLru => EvictionOrder.LeastRecent,
        EvictionPolicy.AllKeysLfu or EvictionPolicy.VolatileLfu => EvictionOrder.LeastFrequent,
        EvictionPolicy.VolatileTtl => EvictionOrder.EarliestDeadline,
        _ => EvictionOrder.Random,
    };
}
