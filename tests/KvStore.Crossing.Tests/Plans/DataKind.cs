namespace KvStore.Crossing.Tests.Plans;

/// <summary>
/// The commands for one type of value. In them, <c>K</c> stands for a key, <c>N</c> for a member's number, <c>V</c> for
/// its value, <c>DOCUMENT</c> for JSON that contains the value, and <c>P</c> for the prefix of all keys of a data set.
/// </summary>
/// <param name="Name">Its name in a plan.</param>
/// <param name="Add">Adds one member.</param>
/// <param name="Patch">Changes a small part of the value.</param>
/// <param name="Read">Reads the whole value.</param>
internal sealed record DataKind(string Name, string Add, string Patch, string Read)
{
    public static IReadOnlyList<DataKind> All { get; } =
    [
        new("string", "SET K V", "SETRANGE K 3 x", "GET K")
        {
            MayBeCold = true,
            HasMembers = false,
            Extremes = ["SETRANGE K 100000000 x", "SETBIT K 800000000 1", "LCS K K LEN"],
        },
        new("long-string", "APPEND K V", "SETBIT K 70000 1", "GET K")
        {
            MayBeCold = true,
            RewrittenBytes = 1024,
            Extremes = ["BITOP NOT {K}2 K", "BITCOUNT K", "BITPOS K 1 -1", "GETRANGE K 0 9000000000"],
        },
        new("hash", "HSET K N V", "HINCRBY K count 1", "HGETALL K")
        {
            MayBeCold = true,
            UnorderedGroup = 2,
            Index = "FT.CREATE P ON HASH PREFIX 1 P SCHEMA count NUMERIC 1 TEXT",
            Extremes = ["HRANDFIELD K -2000000000 WITHVALUES", "HEXPIREAT K 9000000000 FIELDS 1 1"],
        },
        new("json", "JSON.SET K $ DOCUMENT", "JSON.NUMINCRBY K $.n 1", "JSON.GET K")
        {
            MayBeCold = true,
            HasMembers = false,
            IsInRedis = false,
            Index = "FT.CREATE P ON JSON PREFIX 1 P SCHEMA $.n AS n NUMERIC",
            Extremes = ["JSON.GET K $..* $..* $..*"],
        },
        new("list", "RPUSH K V", "LSET K 0 x", "LRANGE K 0 -1") { Extremes = ["SORT K ALPHA STORE {K}2"] },
        new("set", "SADD K V", "SADD K x", "SMEMBERS K")
        {
            UnorderedGroup = 1,
            Extremes = ["SRANDMEMBER K -2000000000", "SUNIONSTORE {K}2 K K K"],
        },
        new("sorted-set", "ZADD K N V", "ZINCRBY K 1 x", "ZRANGE K 0 -1 WITHSCORES")
        {
            Extremes = ["ZRANDMEMBER K -2000000000 WITHSCORES", "ZUNIONSTORE {K}2 3 K K K"],
        },
        new("stream", "XADD K N f V", "XDEL K 1", "XRANGE K - +") { Extremes = ["XTRIM K MAXLEN 1"] },
        new("series", "TS.ADD K N N ON_DUPLICATE LAST LABELS set P", "TS.ADD K 1 7 ON_DUPLICATE SUM", "TS.RANGE K - +")
        {
            IsInRedis = false,
            HasValues = false,
            Extremes =
            [
                "TS.ADD K 15000000000 1 ; TS.MRANGE - + AGGREGATION avg 1000 EMPTY FILTER set=P GROUPBY set REDUCE max",
                "TS.ADD K 15000000000 1 ; TS.RANGE K - + AGGREGATION avg 1000 EMPTY",
            ],
        },
        .. ModuleSample.All.Select(Of),
    ];

    /// <summary>What a value without <see cref="HasValues"/> may take.</summary>
    public long KeyBytes { get; init; } = 100_000;

    /// <summary>Creates an empty value; null if <see cref="Add"/> does.</summary>
    public string? Create { get; init; }

    /// <summary>False if Redis needs a module for it, so that a node without limits judges it.</summary>
    public bool IsInRedis { get; init; } = true;

    public bool MayBeCold { get; init; }

    /// <summary>What <see cref="Add"/> writes again beside its own value: a last chunk, or a sketch's blocks.</summary>
    public int RewrittenBytes { get; init; }

    /// <summary>False if a key has a single value.</summary>
    public bool HasMembers { get; init; } = true;

    /// <summary>True if its members are stored, and read, as one value.</summary>
    public bool IsOneValue { get; init; }

    /// <summary>False if its members are only numbers.</summary>
    public bool HasValues { get; init; } = true;

    /// <summary>The size of the groups of elements that <see cref="Read"/> returns in any order; 0 for none.</summary>
    public int UnorderedGroup { get; init; }

    /// <summary>Creates an index of its keys; null if there can be none.</summary>
    public string? Index { get; init; }

    /// <summary>Small requests that may need much memory. A semicolon separates commands.</summary>
    public IReadOnlyList<string> Extremes { get; init; } = [];

    /// <summary>The types of which one key can be huge. A t-digest cannot, and a series would take too long.</summary>
    /// <param name="sketchBytes">The size of a full sketch.</param>
    public static IReadOnlyList<DataKind> Huge(long sketchBytes) =>
    [
        .. All.Where(static kind => kind is { HasMembers: true, HasValues: true }),
        new("json-array", "JSON.ARRAPPEND K $ DOCUMENT", "JSON.NUMINCRBY K $[0].n 1", "JSON.GET K")
        {
            Create = "JSON.SET K $ []",
            IsInRedis = false,
            IsOneValue = true,
        },
        Sketch(1, $"BF.RESERVE K 0.000001 {sketchBytes / 4}", "BF.ADD K N", sketchBytes),
        Sketch(3, $"CF.RESERVE K {sketchBytes / 2}", "CF.ADD K N", sketchBytes),
        Sketch(4, $"CMS.INITBYDIM K {sketchBytes / 40} 5", "CMS.INCRBY K N 1 item 1", sketchBytes),
        Sketch(5, $"TOPK.RESERVE K 5 {sketchBytes / 40} 5 0.9", "TOPK.INCRBY K N 1 item 1", sketchBytes),
    ];

    private static DataKind Sketch(byte kind, string create, string add, long bytes) =>
        Of(ModuleSample.Of(kind)) with { Create = create, Add = add, KeyBytes = 2 * bytes };

    private static DataKind Of(ModuleSample sample) =>
        new($"{sample.Category}-{sample.Kind}", sample.Add, sample.Add, sample.Read)
        {
            RewrittenBytes = 8 * 1024,
            Create = sample.Create,
            IsInRedis = false,
            HasValues = false,
        };
}
