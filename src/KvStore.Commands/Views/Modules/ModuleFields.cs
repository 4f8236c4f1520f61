using System.Buffers;
using System.Buffers.Binary;
using KvStore.Commands.Values.Rdb;

namespace KvStore.Commands.Views.Modules;

/// <summary>
/// Writes the fields of a value as Redis's modules save them. Numbers are RDB lengths.
/// <code>field = 2 number | 4 double:8 | 5 string</code>
/// </summary>
internal sealed class ModuleFields(DumpOutput output)
{
    private const byte EndTag = 0;
    private const byte NumberTag = 2;
    private const byte DoubleTag = 4;
    private const byte StringTag = 5;

    public DumpOutput Output => output;

    /// <summary>Begins the payload of a type in one version of its encoding.</summary>
    public static ModuleFields Begin(DumpOutput output, string typeName, int version, long expectedBytes = 0) =>
        Begin(output, ModuleDump.IdOf(typeName, version), expectedBytes);

    public static ModuleFields Begin(DumpOutput output, ulong moduleId, long expectedBytes = 0)
    {
        ModuleDump.WriteNumber(output.Begin(ModuleDump.ModuleType, expectedBytes), moduleId);
        return new(output);
    }

    /// <summary>Writes whole numbers. A negative one is saved in two's complement.</summary>
    public void Numbers(params ReadOnlySpan<long> numbers)
    {
        foreach (var number in numbers)
        {
            output.Write([NumberTag]);
            ModuleDump.WriteNumber(output, unchecked((ulong)number));
        }
    }

    public void Doubles(params ReadOnlySpan<double> numbers)
    {
        foreach (var number in numbers)
        {
            output.Write([DoubleTag]);
            BinaryPrimitives.WriteDoubleLittleEndian(output.GetSpan(sizeof(double)), number);
            output.Advance(sizeof(double));
        }
    }

    public void Text(ReadOnlySpan<byte> text)
    {
        BeginText();
        RdbText.Write(output, text);
    }

    /// <summary>Begins a string that the caller writes to <see cref="Output"/>.</summary>
    public void BeginText() => output.Write([StringTag]);

    /// <summary>Ends the value.</summary>
    public void End() => output.Write([EndTag]);
}
