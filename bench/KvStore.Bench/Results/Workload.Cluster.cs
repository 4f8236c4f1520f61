using KvStore.Bench.Loads;

namespace KvStore.Bench.Results;

internal sealed partial record Workload
{
    public const string ThreeLogs = "KvStore × 3, interval";
    public const string Linearizable = "KvStore × 3, linearizable";
    public const string ReplicatedRedis = "Redis and 2 replicas";
    public const string LoggingRedis = "Redis and 2 replicas, everysec";
    public const string SyncingRedis = "Redis, always";

    /// <summary>The rows of <c>bench/run cluster</c>.</summary>
    public static IReadOnlyList<Workload> OfCluster { get; } =
    [
        .. Rows(
            "replicas",
            ThreeLogs,
            [ReplicatedRedis, LoggingRedis],
            [
                .. Writes,
                "LPUSH P=16, through a follower",
                "MULTI SET INCR EXEC P=16, one thread, through a follower",
                "SET P=1, 102,400 bytes, 1,000 keys",
                .. Jobs,
            ]),
        .. Rows("commits", Linearizable, [SyncingRedis], [.. Commits, .. Reads, .. Jobs]),
        .. Rows("delay", ThreeLogs, [ReplicatedRedis], Writes),
        .. Rows("delay", Linearizable, [SyncingRedis], Commits.Select(static row => $"linearizable {row}")),
        .. Rows("memory", "KvStore", ["Garnet"], ["SET P=64"]),
        .. Rows("collections", "KvStore", ["Redis"], ["LPUSH P=16", "RPOP P=16", "HSET P=16"]),
    ];

    /// <summary>The contenders that it is compared with; null for all other products.</summary>
    public IReadOnlyList<string>? Against { get; init; }

    /// <summary>True if it needs a library that may not be installed.</summary>
    public bool IsOptional => Jobs.Contains(Row, StringComparer.Ordinal);

    private static string[] Writes =>
    [
        "SET P=1", "SET P=16", "SET P=64", "INCR P=16, through a follower", "INCR P=1, one client, through a follower",
    ];

    private static string[] Commits => ["SET P=1, one client", "SET P=1", "SET P=16"];

    private static string[] Reads =>
        ["GET P=1, one client", "GET P=1, one client, through a follower", "GET P=1, through a follower"];

    private static string[] Jobs => [$"{JobLoad.BullMQ}, through a follower", $"{JobLoad.Sidekiq}, through a follower"];

    private static IEnumerable<Workload> Rows(string part, string ours, string[] against, IEnumerable<string> rows) =>
        rows.Select(row => new Workload(row, part, row, ours) { Against = against });
}
