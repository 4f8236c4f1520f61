using KvStore.Commands.Execution;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.DataTypes.Bits;

/// <summary>The commands on the bits of values.</summary>
internal static class BitTable
{
    private static readonly CommandGroup Group = CommandGroup.Bitmaps;

    public static CommandSpec[] Commands { get; } =
    [
        new(Group, "setbit", 4, Write | DenyOom | ConstantTime, OneKey, BitCommands.SetBit)
        {
            ValueUse = ValueUse.Bit,
            Syntax = "key offset value",
            Summary = "Sets or clears the bit at offset in the string value stored at key",
            Since = "2.2.0",
        },
        new(Group, "getbit", 3, ReadOnly | Fast | ConstantTime, OneKey, BitCommands.GetBit)
        {
            ValueUse = ValueUse.Bit,
            Syntax = "key offset",
            Summary = "Returns the bit value at offset in the string value stored at key",
            Since = "2.2.0",
        },
        new(Group, "bitcount", -2, ReadOnly, OneKey, BitCommands.Count)
        {
            Syntax = "key [start end [BYTE | BIT]]",
            Summary = "Count set bits in a string",
            Since = "2.6.0",
            Complexity = "O(N)",
        },
        new(Group, "bitpos", -3, ReadOnly, OneKey, BitCommands.Position)
        {
            Syntax = "key bit [start [end [BYTE | BIT]]]",
            Summary = "Find first bit set or clear in a string",
            Since = "2.8.7",
            Complexity = "O(N)",
        },
        new(Group, "bitop", -4, Write | DenyOom, new KeyPositions(2, -1, 1), BitOperationCommand.Combine)
        {
            KeyUses = [KeyUse.Replaces, KeyUse.Reads],
            Syntax = "<AND | OR | XOR | NOT | DIFF | DIFF1 | ANDOR | ONE> destkey key [key ...]",
            Summary = "Perform bitwise operations between strings",
            Since = "2.6.0",
            Complexity = "O(N)",
        },
        new(Group, "bitfield", -2, Write | DenyOom, OneKey, BitFieldCommand.Execute)
        {
            ValueUse = ValueUse.Some,
            KeyUses = [KeyUse.ReadsAndChanges | KeyUse.VariableFlags],
            KeyUseOfCall = BitFieldCommand.UseOfKey,
            Syntax = "key [GET encoding offset | OVERFLOW <WRAP | SAT | FAIL> | SET encoding offset value "
                + "| INCRBY encoding offset increment]",
            Summary = "Perform arbitrary bitfield integer operations on strings",
            Since = "3.2.0",
            Complexity = "O(1) for each subcommand specified",
        },
        new(Group, "bitfield_ro", -2, ReadOnly | Fast, OneKey, BitFieldCommand.ExecuteReadOnly)
        {
            ValueUse = ValueUse.Some,
            Syntax = "key [GET encoding offset [GET encoding offset ...]]",
            Summary = "Perform arbitrary bitfield integer operations on strings. Read-only variant of BITFIELD",
            Since = "6.0.0",
            Complexity = "O(1) for each subcommand specified",
        },
    ];
}
