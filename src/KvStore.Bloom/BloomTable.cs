using KvStore.Commands.Execution;
using static KvStore.Commands.Execution.CommandFlags;

namespace KvStore.Bloom;

/// <summary>The commands on Bloom filters.</summary>
internal static class BloomTable
{
    private const string OneItem = "key item";
    private const string Items = "key item [item ...]";
    private const CommandFlags Grows = Write | DenyOom | Ordered;

    // A follower that lags would answer with a false negative.
    private const CommandFlags LooksUp = ReadOnly | Fast | Ordered;

    public static CommandSpec[] Commands { get; } =
    [
        Of("reserve", -4, Grows | Fast, BloomCommands.Reserve,
            "key error_rate capacity [EXPANSION expansion] [NONSCALING]", "Create a Bloom filter"),
        Of("add", 3, Grows, BloomCommands.Add, OneItem, "Add an item to a Bloom filter"),
        Of("madd", -3, Grows, BloomCommands.MultiAdd, Items, "Add items to a Bloom filter"),
        Of("insert", -4, Grows, BloomCommands.Insert,
            "key [CAPACITY capacity] [ERROR error] [EXPANSION expansion] [NOCREATE] [NONSCALING] ITEMS item [item ...]",
            "Add items to a Bloom filter, with options for creating it"),
        Of("exists", 3, LooksUp, BloomCommands.Exists, OneItem, "Check whether a Bloom filter may have an item"),
        Of("mexists", -3, LooksUp, BloomCommands.MultiExists, Items, "Check several items in a Bloom filter"),
        Of("card", 2, LooksUp, BloomCommands.Cardinality, "key", "Count the items in a Bloom filter"),
        Of("info", -2, LooksUp, BloomCommands.Info,
            "key [CAPACITY | SIZE | FILTERS | ITEMS | EXPANSION]", "Describe a Bloom filter"),
        Of("debug", 2, LooksUp, BloomCommands.Debug,
            "key", "Describe the layers of a Bloom filter"),
        Of("scandump", 3, ReadOnly | Ordered, ChunkCommands.ScanDump,
            "key iterator", "Read the next chunk of a Bloom filter"),
        Of("loadchunk", 4, Grows, ChunkCommands.LoadChunk,
            "key iterator data", "Load a chunk of a Bloom filter"),
    ];

    private static CommandSpec Of(
        string name, int arity, CommandFlags flags, CommandMethod method, string syntax, string summary) =>
        new(new("bloom"), "bf." + name, arity, flags | Extension, KeyPositions.OneKey, method)
        {
            Syntax = syntax,
            Summary = summary,
            MemberOverheadBytes = BloomMembers.BlockNameBytes + BloomLayer.MaxBlockBytes,
            HeaderBytes = BloomMembers.Header.Length + BloomHeader.MaxBytes,
            Complexity = syntax.Contains("item", StringComparison.Ordinal) ? "O(L) an item, for L layers."
                : syntax.Contains("iterator", StringComparison.Ordinal) ? "O(N) for a chunk of N bytes."
                : "O(1)",
        };
}
