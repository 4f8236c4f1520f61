namespace KvStore.Bench.Scaling;

/// <content>Count-min sketches, top-k sketches and t-digests.</content>
internal static partial class Cases
{
    private static Fixture CountMin => new("count-min sketch", "CMS.INITBYDIM k N 4", "",
    [
        "CMS.INCRBY k v 1", "CMS.QUERY k (m:#)", "CMS.INFO k", "CMS.MERGE k 1 k",
        new("CMS.INITBYDIM d N 4", "UNLINK d"), new("CMS.INITBYPROB d 0.01 0.01", "UNLINK d"),
    ]);

    private static Fixture TopK => new("top-k sketch", "TOPK.RESERVE k 10 N 4 0.9", "",
    [
        "TOPK.ADD k v", "TOPK.INCRBY k v 2", "TOPK.QUERY k (m:#)", "TOPK.COUNT k (m:#)", "TOPK.LIST k", "TOPK.INFO k",
        new("TOPK.RESERVE d 10 N 4 0.9", "UNLINK d"),
    ]);

    private static Fixture Digest => new("t-digest", "TDIGEST.CREATE k", "",
    [
        "TDIGEST.ADD k (#)", "TDIGEST.MIN k", "TDIGEST.MAX k", "TDIGEST.QUANTILE k 0.5", "TDIGEST.CDF k N/2",
        "TDIGEST.RANK k N/2", "TDIGEST.REVRANK k N/2", "TDIGEST.BYRANK k N/2", "TDIGEST.BYREVRANK k N/2",
        "TDIGEST.TRIMMED_MEAN k 0.1 0.9", "TDIGEST.INFO k", new("TDIGEST.MERGE d 1 k", "UNLINK d"), "TDIGEST.RESET k",
        new("TDIGEST.CREATE d", "UNLINK d"),
    ]);
}
