namespace KvStore.Bench.Scaling;

/// <content>Time series.</content>
internal static partial class Cases
{
    private static Fixture Series => new("time series", "TS.ADD k # 1", "TS.CREATE few LABELS a b",
    [
        "TS.ADD k N 1 ON_DUPLICATE last", new("TS.MADD k N 1", Before: "TS.DEL k N N"),
        "TS.INCRBY k 1 TIMESTAMP N", "TS.DECRBY k 1 TIMESTAMP N",
        new("TS.DEL k N/2 N/2", "TS.ADD k N/2 1"), "TS.GET k", "TS.RANGE k N/2 + COUNT 10", "TS.INFO k",
        "TS.REVRANGE k - + AGGREGATION avg 1000", "TS.ALTER k CHUNK_SIZE 128", new("TS.CREATE d", "UNLINK d"),
        "TS.QUERYINDEX a=b", "TS.MGET FILTER a=b", "TS.MRANGE - + FILTER a=b", "TS.MREVRANGE - + FILTER a=b",
        new("TS.CREATERULE k few AGGREGATION avg 10", "TS.DELETERULE k few"),
        new("TS.DELETERULE k few", Before: "TS.CREATERULE k few AGGREGATION avg 10"),
    ]);
}
