using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views.Types;

namespace KvStore.Sketches.Blocks;

/// <summary>
/// Reads the fields that a module of Redis has saved, and collects the members of the sketch.
/// <code>
/// value = { 2 length | 4 double:8 | 5 string } 0      the tags are RDB lengths
/// </code>
/// </summary>
internal sealed class RedisDump(byte kind, DumpBudget budget)
{
    private const byte EndTag = 0;
    private const byte IntegerTag = 2;
    private const byte DoubleTag = 4;
    private const byte StringTag = 5;

    private readonly List<(byte[] Name, byte[] Value)> _members = [];

    public static long Integer(ref ByteCursor input) =>
        Expect(ref input, IntegerTag) ? (long)RdbText.ReadLength(ref input) : 0;

    public static double Number(ref ByteCursor input) =>
        Expect(ref input, DoubleTag) ? BitConverter.Int64BitsToDouble(input.LittleEndian(sizeof(double))) : 0;

    public ReadOnlySpan<byte> Text(scoped ref ByteCursor input) =>
        Expect(ref input, StringTag) ? RdbText.Read(ref input, budget) : default;

    /// <summary>Reads a string that must have this length. It is empty if it has not.</summary>
    public ReadOnlySpan<byte> Text(scoped ref ByteCursor input, long bytes)
    {
        var text = Text(ref input);
        if (text.Length == bytes)
            return text;
        input.Fail();
        return default;
    }

    public bool TrySpend(long bytes) => budget.TrySpend(bytes);

    public void Add(Part part, long id, ReadOnlySpan<byte> value)
    {
        if (budget.TrySpendElements(2) && budget.TrySpend(value.Length))
            _members.Add((SketchMembers.NameOf(kind, part, id), value.ToArray()));
    }

    /// <summary>Reads the string of the cells, which must have this length. Its zeros are never expanded.</summary>
    public void AddCells(scoped ref ByteCursor input, long bytes)
    {
        List<(byte[] Name, byte[] Value)> blocks = [];
        var reader = new BlockReader(
            bytes, SketchMembers.BlockBytes, block => SketchMembers.NameOf(kind, Part.Cells, block), blocks, budget);
        if (bytes <= 0 || !Expect(ref input, StringTag) || !reader.TryRead(ref input))
            input.Fail();
        _members.AddRange(blocks.Select(static block => (block.Name, block.Value.AsSpan().TrimEnd((byte)0).ToArray())));
    }

    public void AddBlocks(Part part, ReadOnlySpan<byte> cells)
    {
        for (var id = 0; !cells.IsEmpty; id++)
        {
            var block = cells[..Math.Min(cells.Length, SketchMembers.BlockBytes)];
            cells = cells[block.Length..];
            if (block.TrimEnd((byte)0) is { IsEmpty: false } stored)
                Add(part, id, stored);
        }
    }

    public DumpedMembers Finish<T>(ref ByteCursor input, T header)
        where T : unmanaged, ISketchHeader
    {
        if (!Expect(ref input, EndTag) || !header.IsValid)
            input.Fail();
        return new([([kind], SketchMembers.BytesOf(header)), .. _members]);
    }

    private static bool Expect(scoped ref ByteCursor input, byte tag)
    {
        if (RdbText.ReadLength(ref input) != tag)
            input.Fail();
        return !input.HasFailed;
    }
}
