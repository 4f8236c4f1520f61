namespace KvStore.Tests;

/// <summary>
/// What the conformance tests need to know about a module. Commands are lines of text, in which <c>K</c> stands for the
/// key and <c>N</c> for a number from 1 on.
/// </summary>
/// <param name="Kind">The module's kind.</param>
/// <param name="Type">What TYPE replies.</param>
/// <param name="Category">Its ACL category.</param>
/// <param name="Create">Creates a value.</param>
/// <param name="Add">Adds the number. Its keyspace event is the command's name.</param>
/// <param name="Read">Its reply changes with each addition.</param>
internal sealed record ModuleSample(byte Kind, string Type, string Category, string Create, string Add, string Read)
{
    /// <summary>Redis's first chunk of a Bloom filter that was reserved with 0.000001 and 1000.</summary>
    private const string RedisFilter = "0000000000000000010000000500000002000000C00E0000000000000076000000000000"
        + "00000000000000008DEDB5A0F7C6A03EFDD9A19EA7323E4015000000E80300000000000000";

    public static IReadOnlyList<ModuleSample> All { get; } =
    [
        new(1, "MBbloom--", "bloom", "BF.RESERVE K 0.000001 1000", "BF.ADD K N", "BF.CARD K"),
        new(2, "MBbloom--", "bloom", $"BF.LOADCHUNK K 1 {Quoted(RedisFilter)}", "BF.ADD K N", "BF.CARD K"),
        new(3, "MBbloomCF", "cuckoo", "CF.RESERVE K 2000", "CF.ADD K N", "CF.INFO K"),
        new(4, "CMSk-TYPE", "cms", "CMS.INITBYDIM K 2000 5", "CMS.INCRBY K item N", "CMS.QUERY K item"),
        new(5, "TopK-TYPE", "topk", "TOPK.RESERVE K 5 2000 5 0.9", "TOPK.INCRBY K item N", "TOPK.COUNT K item"),
        new(6, "TDIS-TYPE", "tdigest", "TDIGEST.CREATE K", "TDIGEST.ADD K N", "TDIGEST.TRIMMED_MEAN K 0 1"),
        new(7, "TSDB-TYPE", "timeseries", "TS.CREATE K", "TS.ADD K N N", "TS.RANGE K - + AGGREGATION sum 1000000"),
    ];

    public static TheoryData<byte> Kinds => [.. All.Select(static sample => sample.Kind)];

    public static ModuleSample Of(byte kind) => All.Single(sample => sample.Kind == kind);

    /// <summary>The commands that create a value, and add the first numbers.</summary>
    public string[] Fill(string key, int count) =>
        [On(key, Create), .. Enumerable.Range(1, count).Select(number => Adding(key, number))];

    public string Adding(string key, int number) => On(key, Add, number);

    public string Reading(string key) => On(key, Read);

    private static string Quoted(string hex) =>
        $"\"{string.Concat(hex.Chunk(2).Select(static b => $"\\x{b[0]}{b[1]}"))}\"";

    private static string On(string key, string command, int number = 0) =>
        string.Join(' ', command.Split(' ').Select(word => word == "K" ? key : word == "N" ? $"{number}" : word));
}
