using System.Buffers;
using System.Buffers.Binary;
using KvStore.Commands.Values.Rdb;

namespace KvStore.DataTypes.Json;

/// <summary>
/// A document in an RDB file or a dump, as RedisJSON 2 and later and valkey-json save it. Numbers are RDB lengths.
/// <code>
/// value = module ID, 5, string, 0      the string is JSON in version 3 of the ID, and CBOR in version 4
/// </code>
/// </summary>
internal static class JsonDump
{
    public const byte ModuleType = 7;

    /// <summary>The most that a payload adds to the text.</summary>
    public const int OverheadBytes = 32;

    // "ReJSON-RL" in characters of six bits, then ten bits for the version.
    private const ulong ModuleId = 0x45E25238DF912C00;
    private const ulong TextId = ModuleId | 3;
    private const ulong CborId = ModuleId | 4;
    private const byte LongLength = 0x81;
    private const byte StringTag = 5;
    private const byte EndTag = 0;

    public static bool CanRead(ulong moduleId) => moduleId is TextId or CborId;

    public static ReadOnlySpan<byte> PayloadOf(ReadOnlySpan<byte> text)
    {
        var output = new DumpOutput();
        Write(text, output);
        return output.Seal();
    }

    public static void Write(ReadOnlySpan<byte> text, DumpOutput output)
    {
        output.Begin(ModuleType, text.Length);
        output.Write([LongLength]);
        BinaryPrimitives.WriteUInt64BigEndian(output.GetSpan(sizeof(ulong)), TextId);
        output.Advance(sizeof(ulong));
        output.Write([StringTag]);
        RdbText.Write(output, text);
        output.Write([EndTag]);
    }

    /// <summary>Reads the rest of a value after its ID, and returns text that is not validated yet.</summary>
    public static byte[] Read(ulong moduleId, ref ByteCursor input, DumpBudget budget)
    {
        if (RdbText.ReadLength(ref input) != StringTag)
            input.Fail();
        var saved = RdbText.Read(ref input, budget);
        var text = (moduleId == CborId ? new CborDocument(saved, budget).ToText() : saved).ToArray();
        if (RdbText.ReadLength(ref input) != EndTag)
            input.Fail();
        return text;
    }
}
