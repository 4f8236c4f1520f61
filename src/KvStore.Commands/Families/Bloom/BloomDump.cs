using System.Buffers;
using System.Buffers.Binary;
using KvStore.Commands.Values.Rdb;
using KvStore.Core.Storage;

namespace KvStore.Commands.Families.Bloom;

/// <summary>
/// A filter in a dump. RedisBloom sets other bits, so it has a module ID of its own. Numbers are RDB lengths.
/// <code>
/// value = module ID, { 5, name, 5, value }, 0      the members in the order of their names
/// </code>
/// </summary>
internal static class BloomDump
{
    public const byte ModuleType = 7;

    /// <summary>"KvSketch-" in characters of six bits, then ten bits for version 1.</summary>
    public const ulong ModuleId = 0x2AF4A47AD721F801;

    private const byte LongLength = 0x81;
    private const byte StringTag = 5;
    private const byte EndTag = 0;

    /// <summary>Whether a payload begins like that of a filter.</summary>
    public static bool IsFilter(ReadOnlySpan<byte> payload) => payload is [ModuleType, LongLength, .. var rest]
        && BinaryPrimitives.TryReadUInt64BigEndian(rest, out var id) && id == ModuleId;

    public static ReadOnlySpan<byte> PayloadOf(MemberList members)
    {
        var output = Begin();
        foreach (var member in members)
        {
            output.Write([StringTag]);
            RdbText.Write(output, member.Name);
            output.Write([StringTag]);
            RdbText.Write(output, member.Value);
        }
        output.Write([EndTag]);
        return DumpPayload.Seal(output);
    }

    /// <summary>Reads the rest of a value after its ID.</summary>
    public static List<(byte[] Name, byte[] Value)> Read(ref ByteCursor input, DumpBudget budget)
    {
        List<(byte[] Name, byte[] Value)> members = [];
        while (RdbText.ReadLength(ref input) is not EndTag and var nameTag && !input.HasFailed)
        {
            var name = RdbText.Read(ref input, budget).ToArray();
            var hasTags = nameTag == StringTag && RdbText.ReadLength(ref input) == StringTag;
            var value = RdbText.Read(ref input, budget);
            if (hasTags && BloomMembers.IsValid(name, value) && budget.TrySpendElements(2))
                members.Add((name, value.ToArray()));
            else
                input.Fail();
        }
        if (members.Count == 0 || !BloomMembers.Header.SequenceEqual(members[0].Name))
            input.Fail();
        return members;
    }

    /// <summary>Makes a payload of the rest of a value after its ID. It is cut short if too long.</summary>
    public static ReadOnlySpan<byte> ReadPayload(scoped ref ByteCursor input, DumpBudget budget)
    {
        var output = Begin();
        while (RdbText.ReadLength(ref input) is not EndTag and var tag && !input.HasFailed)
        {
            if (tag != StringTag)
                input.Fail();
            var text = RdbText.Read(ref input, budget);
            if (!budget.Allows((ulong)output.WrittenCount + (ulong)text.Length))
                continue;
            output.Write([StringTag]);
            RdbText.Write(output, text);
        }
        output.Write([EndTag]);
        return DumpPayload.Seal(output);
    }

    private static ArrayBufferWriter<byte> Begin()
    {
        var output = DumpPayload.Begin(ModuleType);
        output.Write([LongLength]);
        BinaryPrimitives.WriteUInt64BigEndian(output.GetSpan(sizeof(ulong)), ModuleId);
        output.Advance(sizeof(ulong));
        return output;
    }
}
