using System.Buffers;
using System.Buffers.Binary;
using KvStore.Commands.Values.Rdb;
using KvStore.Core.Storage;

namespace KvStore.Commands.Views.Modules;

/// <summary>
/// A module's value that has no layout of Redis's, under an ID that only KvStore reads. Numbers are RDB lengths.
/// <code>
/// value = module ID, { 5, name, 5, value }, 0      the members in the order of their names
/// </code>
/// </summary>
internal static class ModuleDump
{
    public const byte ModuleType = 7;

    /// <summary>"KvSketch-" in characters of six bits, then ten bits for version 1.</summary>
    public const ulong ModuleId = 0x2AF4A47AD721F801;

    private const string IdCharacters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    private const byte LongLength = 0x81;
    private const byte StringTag = 5;
    private const byte EndTag = 0;

    /// <summary>The ID of one of Redis's types: its name of nine characters, and the version of its encoding.</summary>
    public static ulong IdOf(string name, int version)
    {
        var id = 0UL;
        foreach (var character in name)
            id = (id << 6) | (uint)IdCharacters.IndexOf(character, StringComparison.Ordinal);
        return (id << 10) | (uint)version;
    }

    /// <summary>The name of the type in an ID.</summary>
    public static string NameOf(ulong id) =>
        string.Concat(Enumerable.Range(0, 9).Select(i => IdCharacters[(int)(id >> (58 - (6 * i))) & 0x3F]));

    /// <summary>Whether a payload begins like one of these.</summary>
    public static bool IsOwn(ReadOnlySpan<byte> payload) => payload is [ModuleType, LongLength, .. var rest]
        && BinaryPrimitives.TryReadUInt64BigEndian(rest, out var id) && id == ModuleId;

    public static void Write(MemberList.Enumerator members, DumpOutput output)
    {
        var fields = ModuleFields.Begin(output, ModuleId);
        foreach (var member in members)
        {
            fields.Text(member.Name);
            fields.Text(member.Value);
        }
        fields.End();
    }

    public static ReadOnlySpan<byte> PayloadOf(MemberList.Enumerator members)
    {
        var output = new DumpOutput();
        Write(members, output);
        return output.Seal();
    }

    public static ReadOnlySpan<byte> PayloadOf(IEnumerable<(byte[] Name, byte[] Value)> members)
    {
        var fields = ModuleFields.Begin(new(), ModuleId);
        foreach (var (name, value) in members)
        {
            fields.Text(name);
            fields.Text(value);
        }
        fields.End();
        return fields.Output.Seal();
    }

    /// <summary>Reads the rest of a value after its ID. A partition may have left it without a header.</summary>
    public static List<(byte[] Name, byte[] Value)> Read(
        ref ByteCursor input, DumpBudget budget, Func<byte, ModuleValueType?> moduleOf)
    {
        List<(byte[] Name, byte[] Value)> members = [];
        while (RdbText.ReadLength(ref input) is not EndTag and var nameTag && !input.HasFailed)
        {
            var name = RdbText.Read(ref input, budget).ToArray();
            var hasTags = nameTag == StringTag && RdbText.ReadLength(ref input) == StringTag;
            var value = RdbText.Read(ref input, budget);
            var first = members.Count > 0 ? members[0].Name : name;
            if (hasTags && first is [var kind, ..] && name.AsSpan().StartsWith(kind)
                && moduleOf(kind)?.IsValid(name, value) == true && budget.TrySpendElements(2))
                members.Add((name, value.ToArray()));
            else
                input.Fail();
        }
        if (members.Count == 0)
            input.Fail();
        return members;
    }

    /// <summary>
    /// Makes a payload of the rest of any module's value after its ID. It is cut short if too long.
    /// <code>
    /// data = { 1 number | 2 number | 3 (4 bytes) | 4 (8 bytes) | 5 string }, 0
    /// </code>
    /// </summary>
    /// <param name="id">The ID.</param>
    /// <param name="input">The data.</param>
    /// <param name="budget">Bounds the payload.</param>
    public static ReadOnlySpan<byte> ReadPayload(ulong id, scoped ref ByteCursor input, DumpBudget budget)
    {
        var output = Begin(id);
        while (RdbText.ReadLength(ref input) is not EndTag and var tag && !input.HasFailed)
        {
            if (tag == StringTag)
            {
                if (!budget.IsTooLong)
                    output.Write([StringTag]);
                RdbText.Copy(ref input, output, budget);
                continue;
            }
            if (tag > StringTag)
                input.Fail();
            var number = tag <= 2 ? RdbText.ReadLength(ref input) : 0;
            var bytes = tag switch
            {
                3 => input.Take(sizeof(float)),
                4 => input.Take(sizeof(double)),
                _ => [],
            };
            if (!budget.Allows((ulong)output.WrittenCount + (ulong)bytes.Length))
                continue;
            output.Write([(byte)tag]);
            if (tag <= 2)
                WriteNumber(output, number);
            else
                output.Write(bytes);
        }
        output.Write([EndTag]);
        return DumpPayload.Seal(output);
    }

    /// <summary>Begins a payload.</summary>
    public static ArrayBufferWriter<byte> Begin(ulong id)
    {
        var output = DumpPayload.Begin(ModuleType);
        WriteNumber(output, id);
        return output;
    }

    /// <summary>Writes an RDB length of up to 64 bits.</summary>
    public static void WriteNumber(IBufferWriter<byte> output, ulong number)
    {
        if (number <= int.MaxValue)
        {
            RdbText.WriteLength(output, (int)number);
            return;
        }
        output.Write([LongLength]);
        BinaryPrimitives.WriteUInt64BigEndian(output.GetSpan(sizeof(ulong)), number);
        output.Advance(sizeof(ulong));
    }
}
