using KvStore.Commands.Execution;
using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views.Modules;
using KvStore.Sketches.Blocks;
using static KvStore.Commands.Execution.CommandFlags;

namespace KvStore.Sketches.Digests;

/// <summary>T-digests: the commands <c>TDIGEST.*</c>.</summary>
internal sealed class DigestModule() : SketchModule<DigestHeader>(StoredDigest.Kind, "TDIS-TYPE", "tdigest", "add")
{
    private const string Values = "key value [value ...]";
    private const string Ranks = "key rank [rank ...]";
    private const string Sorts = "O(C log C) for a compression of C.";
    private const CommandFlags Estimates = Reads | Fast;

    public override ModuleView View { get; } = new("t-digest", "TDIGEST.INFO")
    {
        Add = ["TDIGEST.ADD", "Value"], Noun = "value", Count = "Observations",
        Contents = new("Distribution", ["Quantile", "Value"], ["TDIGEST.QUANTILE", "0", "0.5", "0.9", "0.99", "1"])
        {
            Labels = ["minimum", "median", "90 %", "99 %", "maximum"],
        },
    };

    public override IReadOnlyList<CommandSpec> Commands => field ??=
    [
        Command("create", -2, Grows | Fast, DigestCommands.Create, "key [COMPRESSION compression]",
            "Create a t-digest"),
        Command("add", -3, Grows, DigestCommands.Add, Values, "Add values to a t-digest",
            "O(log C) a value on average, for a compression of C."),
        Command("reset", 2, Grows | Fast, DigestCommands.Reset, "key", "Remove all values from a t-digest",
            "O(C) for a compression of C."),
        Command("merge", -4, Grows, DigestCommands.Merge,
            "destination numkeys source [source ...] [COMPRESSION compression] [OVERRIDE]",
            "Merge t-digests into one", "O(C log C) a source, for a compression of C."),
        Command("min", 2, Estimates, DigestQueries.Min, "key", "Get the least value of a t-digest", Sorts),
        Command("max", 2, Estimates, DigestQueries.Max, "key", "Get the greatest value of a t-digest", Sorts),
        Command("quantile", -3, Estimates, DigestQueries.Quantile, "key quantile [quantile ...]",
            "Estimate the values at quantiles", Sorts),
        Command("cdf", -3, Estimates, DigestQueries.Cdf, Values, "Estimate the quantiles of values", Sorts),
        Command("rank", -3, Estimates, DigestQueries.Rank, Values, "Estimate the ranks of values", Sorts),
        Command("revrank", -3, Estimates, DigestQueries.ReverseRank, Values,
            "Estimate the ranks of values, from the greatest", Sorts),
        Command("byrank", -3, Estimates, DigestQueries.ByRank, Ranks, "Estimate the values at ranks", Sorts),
        Command("byrevrank", -3, Estimates, DigestQueries.ByReverseRank, Ranks,
            "Estimate the values at ranks, from the greatest", Sorts),
        Command("trimmed_mean", 4, Reads, DigestQueries.TrimmedMean, "key low_quantile high_quantile",
            "Estimate the mean of the values between two quantiles", Sorts),
        Command("info", 2, Reads | Fast, DigestQueries.Info, "key", "Describe a t-digest"),
    ];

    public override bool IsValid(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value) =>
        name.SequenceEqual(SketchMembers.NameOf(Kind, Part.Items, StoredDigest.BaseId))
            ? StoredDigest.IsValidBase(value)
            : base.IsValid(name, value);

    // compression min max capacity merged unmerged compressions merged-weight unmerged-weight { mean } { weight }
    protected override DigestHeader Read(RedisDump dump, ref ByteCursor input)
    {
        var (compression, min) = ((long)RedisDump.Number(ref input), RedisDump.Number(ref input));
        _ = (RedisDump.Number(ref input), RedisDump.Integer(ref input));
        var (merged, unmerged) = (RedisDump.Integer(ref input), RedisDump.Integer(ref input));
        var header = new DigestHeader(compression, merged, Compressions: RedisDump.Integer(ref input));
        _ = (RedisDump.Number(ref input), RedisDump.Number(ref input));
        // The nodes, and their copy in the digest.
        if (!header.IsValid || !dump.TrySpend(merged * 4 * sizeof(long)))
            return default;
        var nodes = new Centroid[merged];
        foreach (ref var node in nodes.AsSpan())
            node = new(RedisDump.Number(ref input), Weight: 0);
        foreach (ref var node in nodes.AsSpan())
            node = node with { Weight = (long)RedisDump.Number(ref input) };
        // Redis does not merge a single value, and saves it only as the minimum.
        if (merged == 0 && unmerged == 1)
            nodes = [new(min, Weight: 1)];
        var digest = new Digest(header, nodes);
        dump.Add(Part.Items, StoredDigest.BaseId, StoredDigest.BaseOf(digest, StoredDigest.FirstGeneration));
        header = digest.Header with { Generation = StoredDigest.FirstGeneration };
        return digest.Nodes.Length == nodes.Length ? header : default;
    }

    // As in Redis, the buffer is merged first.
    protected override bool TryWrite(ModuleFields fields, SketchMembers members, DigestHeader header, DumpedCells cells)
    {
        var digest = new StoredDigest(members).Load().Compress();
        var nodes = digest.Nodes;
        header = digest.Header;
        if (nodes.Length > header.Capacity)
            return false;
        var (min, max) = nodes.IsEmpty ? (double.MaxValue, double.MinValue) : (nodes[0].Mean, nodes[^1].Mean);
        fields.Doubles(header.Compression, min, max);
        fields.Numbers(header.Capacity, nodes.Length, 0, header.Compressions);
        fields.Doubles(header.Weight, 0);
        foreach (var node in nodes)
            fields.Doubles(node.Mean);
        foreach (var node in nodes)
            fields.Doubles(node.Weight);
        return true;
    }
}
