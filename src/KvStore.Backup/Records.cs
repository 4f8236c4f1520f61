using KvStore.Core;
using KvStore.Core.Replication.Messages;

namespace KvStore.Backup;

/// <summary>Records without origin, which can be read again and again.</summary>
/// <param name="Blocks">Each is valid until the next is read.</param>
/// <param name="Weight">About the bytes of memory that they take once they are sorted by key.</param>
internal readonly record struct Records(IEnumerable<ReadOnlyMemory<byte>> Blocks, long Weight)
{
    private const int OverheadBytes = 128;

    public delegate void Visitor(in EntryRecord record);

    public delegate bool Filter(in EntryRecord record);

    public static long WeightOf(int recordBytes) => (long)recordBytes + OverheadBytes;

    public Records Then(Records later) => new(Blocks.Concat(later.Blocks), Weight + later.Weight);

    /// <summary>Some of the records. They keep the weight of all, as an upper bound.</summary>
    public Records Where(Filter filter) => this with { Blocks = Blocks.SelectMany(block => RunsIn(block, filter)) };

    public void ForEach(Visitor visit)
    {
        foreach (var block in Blocks)
        {
            for (var rest = block.Span; !rest.IsEmpty;)
                visit(EntryRecord.Read(ref rest, IncarnationId.None));
        }
    }

    private static IEnumerable<ReadOnlyMemory<byte>> RunsIn(ReadOnlyMemory<byte> block, Filter filter)
    {
        while (!block.IsEmpty)
        {
            block = block[LengthOfRun(block.Span, filter, isWanted: false)..];
            var length = LengthOfRun(block.Span, filter, isWanted: true);
            if (length > 0)
                yield return block[..length];
            block = block[length..];
        }
    }

    private static int LengthOfRun(ReadOnlySpan<byte> records, Filter filter, bool isWanted)
    {
        var (total, length) = (records.Length, 0);
        while (!records.IsEmpty && filter(EntryRecord.Read(ref records, IncarnationId.None)) == isWanted)
            length = total - records.Length;
        return length;
    }
}
