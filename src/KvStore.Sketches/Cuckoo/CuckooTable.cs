using KvStore.Commands.Execution;
using static KvStore.Commands.Execution.CommandFlags;

namespace KvStore.Sketches.Cuckoo;

/// <summary>The commands on cuckoo filters.</summary>
internal static class CuckooTable
{
    private const string OneItem = "key item";
    private const string Insertion = "key [CAPACITY capacity] [NOCREATE] ITEMS item [item ...]";
    private const string PerItem = "O(L) an item, for L layers.";
    private const string PerByte = "O(N), for N bytes.";
    private const CommandFlags Grows = Write | DenyOom;

    public static CommandSpec[] Commands { get; } =
    [
        Of("reserve", -3, Grows | Fast, CuckooCommands.Reserve,
            "key capacity [BUCKETSIZE size] [MAXITERATIONS count] [EXPANSION expansion]", "Create a cuckoo filter"),
        Of("add", 3, Grows, CuckooCommands.Add, OneItem, "Add an item to a cuckoo filter", PerItem),
        Of("addnx", 3, Grows, CuckooCommands.AddIfAbsent, OneItem,
            "Add an item to a cuckoo filter, unless it may be there", PerItem),
        Of("insert", -4, Grows, CuckooCommands.Insert, Insertion, "Add items to a cuckoo filter", PerItem),
        Of("insertnx", -4, Grows, CuckooCommands.InsertIfAbsent, Insertion,
            "Add the items that are not in a cuckoo filter", PerItem),
        Of("exists", 3, ReadOnly | Fast, CuckooCommands.Exists, OneItem,
            "Check whether a cuckoo filter may have an item", PerItem),
        Of("mexists", -3, ReadOnly | Fast, CuckooCommands.MultiExists, "key item [item ...]",
            "Check several items in a cuckoo filter", PerItem),
        Of("count", 3, ReadOnly | Fast, CuckooCommands.Count, OneItem,
            "Estimate how often a cuckoo filter has an item", PerItem),
        Of("del", 3, Write | Fast, CuckooCommands.Delete, OneItem, "Delete an item from a cuckoo filter once",
            "O(L) for L layers, and at times a compaction."),
        Of("compact", 2, Write, CuckooCommands.Compact, "key", "Move a cuckoo filter's items into fewer layers",
            "O(N L), for N items and L layers."),
        Of("info", 2, ReadOnly | Fast, CuckooCommands.Info, "key", "Describe a cuckoo filter"),
        Of("debug", 2, ReadOnly | Fast, CuckooCommands.Debug, "key", "Describe a cuckoo filter in one line"),
        Of("scandump", 3, ReadOnly, CuckooChunks.Scan, "key position", "Read a chunk of a cuckoo filter", PerByte),
        Of("loadchunk", 4, Grows, CuckooChunks.Load, "key position chunk", "Write a chunk of a cuckoo filter", PerByte),
    ];

    // Reads have the flag Leader too: a follower that lags would answer with a false negative.
    private static CommandSpec Of(
        string name, int arity, CommandFlags flags, CommandMethod method, string syntax, string summary,
        string complexity = "O(1)") =>
        new(new("cuckoo"), "cf." + name, arity, flags | Ordered | Extension, KeyPositions.OneKey, method)
        {
            Syntax = syntax,
            Summary = summary,
            Complexity = complexity,
            MemberOverheadBytes = CuckooMembers.BlockNameBytes + CuckooMembers.MaxBlockBytes,
            HeaderBytes = CuckooMembers.Header.Length + CuckooHeader.Bytes,
        };
}
