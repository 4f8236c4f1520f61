using KvStore.Commands.Execution;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.DataTypes.HyperLogLogs;

/// <summary>The commands on HyperLogLogs.</summary>
internal static class HyperLogLogTable
{
    private static readonly CommandGroup Group = CommandGroup.HyperLogLogs;
    private const string Since = "2.8.9";

    public static CommandSpec[] Commands { get; } =
    [
        new(Group, "pfadd", -2, Write | DenyOom | Fast, OneKey, HyperLogLogCommands.Add)
        {
            KeyUses = [KeyUse.Adds],
            Difference = "After a partition the later write wins, of a dense value for each KiB; "
                + "the registers are not merged.",
            Syntax = "key [element [element ...]]",
            Summary = "Add elements to a HyperLogLog",
            Since = Since,
            Complexity = "O(N) for N elements.",
        },
        new(Group, "pfcount", -2, ReadOnly, AllKeys, HyperLogLogCommands.Count)
        {
            Traits = CommandTraits.MayReplicate,
            KeyUses = [KeyUse.ReadWrite | KeyUse.Access],
            Difference = "Does not cache the count in the value.",
            Syntax = "key [key ...]",
            Summary = "Estimate the number of distinct elements in the union of HyperLogLogs",
            Since = Since,
            Complexity = "O(K) for K keys.",
        },
        new(Group, "pfmerge", -2, Write | DenyOom, AllKeys, HyperLogLogCommands.Merge)
        {
            KeyUses = [KeyUse.Adds | KeyUse.Access, KeyUse.Reads],
            Syntax = "destkey [sourcekey [sourcekey ...]]",
            Summary = "Merge HyperLogLogs into the first one",
            Since = Since,
            Complexity = "O(K) for K keys.",
        },
        new(Group, "pfdebug", 3, Write | DenyOom | Admin, new(2, 2, 1), HyperLogLogCommands.Debug)
        {
            KeyUses = [KeyUse.ReadWrite | KeyUse.Access],
            Difference = "Has no DECODE, and GETREG leaves a sparse value sparse.",
            Syntax = "<ENCODING | GETREG | TODENSE> key",
            Summary = "Inspect a HyperLogLog, or convert it to the dense encoding",
            Since = Since,
        },
        new(Group, "pfselftest", 1, Admin, NoKey, SketchSelfTest.Run)
        {
            Summary = "Check the encodings and the accuracy of HyperLogLogs",
            Since = Since,
        },
    ];
}
