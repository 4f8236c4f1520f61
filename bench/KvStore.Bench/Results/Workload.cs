namespace KvStore.Bench.Results;

/// <summary>A row of the summary, and where its figures come from.</summary>
/// <param name="Label">Its name in the summary; <c>{row}</c> stands for the name of the measured row.</param>
/// <param name="Part">The part that measures it.</param>
/// <param name="Row">The row of that part; null if it has only one.</param>
/// <param name="Ours">The contender that stands for KvStore.</param>
internal sealed partial record Workload(string Label, string Part, string? Row, string Ours = "KvStore")
{
    public static IReadOnlyList<Workload> All { get; } =
    [
        new("SET, P=1", "memory", "SET P=1"),
        new("SET, P=16", "memory", "SET P=16"),
        new("SET, P=64", "memory", "SET P=64"),
        new("GET, P=64", "memory", "GET P=64"),
        new("SET of 100 KB", "values", "SET P=1, 102,400 bytes, 1,000 keys"),
        new("SET of 1 MB", "values", "SET P=1, 1,000,000 bytes, 100 keys"),
        new("EVAL, P=16", "commands", "EVAL P=16"),
        new("SET over TLS, P=1", "tls", "SET P=1"),
        new("SET on three nodes, P=1", "replicas", "SET P=1", ThreeLogs),
        new("SET on three nodes, P=16", "replicas", "SET P=16", ThreeLogs),
        new("SET on three nodes, P=64", "replicas", "SET P=64", ThreeLogs),
        new("SET of 100 KB on three nodes", "replicas", "SET P=1, 102,400 bytes, 1,000 keys", ThreeLogs),
        new("SET at quorum, against etcd", "levels", "write P=1", "KvStore, quorum"),
        new("p99 of SET on three nodes, P=16", "replicas", "SET P=16", ThreeLogs) { IsP99 = true },
        new("p99 of replication lag", "lag", "p99", "KvStore × 3"),
        new("memory for a key, {row}", "memory-use", null),
        new("time to start, {row}", "start", null),
        new("time to fill a replica, {row}", "join", null),
    ];

    /// <summary>Compares the row's p99 instead of its rate.</summary>
    public bool IsP99 { get; init; }

    public bool CoversRow(string row) => Row is null || Row == row;

    public bool Covers(Figure figure) => figure.Part == Part && CoversRow(figure.Row);
}
