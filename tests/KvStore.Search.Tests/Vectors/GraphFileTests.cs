using System.IO.Hashing;
using KvStore.Search.Vectors;

namespace KvStore.Search.Tests.Vectors;

public sealed class GraphFileTests
{
    // The graph of the vectors (1), (2) and (3), in the field below.
    private static readonly byte[] Format1 = Convert.FromHexString(
        "4b5647524150480a0100000006a7fa2e44d50305"
        + "aeb3311347057bf80101019aa1ca6697b1bc8c0202000200f24e4cc4aa6cf52e010101"
        + "6ccc2d32c269e63f");

    private static readonly Field Field =
        new(0, "v", "v", FieldType.Vector) { Vector = new(true, VectorType.Float32, 1, Metric.L2) };

    private static readonly ulong Id = GraphFile.IdOf(new("i", [Field]), Field);

    [Fact]
    public void Format_1_is_read_and_written_unchanged()
    {
        var (nodes, written) = (GraphFile.Read(new MemoryStream(Format1), Id), new MemoryStream());
        GraphFile.Write(written, Id, nodes);

        nodes[1].Digest.ShouldBe(new Point(Blobs.Of(2d), 0).Digest);
        nodes[1].Layers.ShouldBe([[0, 2], []]);
        written.ToArray().ShouldBe(Format1);
    }

    [Theory]
    [InlineData(0, "not a saved graph")]
    [InlineData(8, "it has format 2")]
    [InlineData(12, "another index")]
    [InlineData(20, "checksum")]
    public void A_rejection_names_its_cause(int offset, string cause) =>
        Rejection(Changed(offset)).ShouldContain(cause);

    [Fact]
    public void Every_truncation_and_changed_byte_is_rejected()
    {
        for (var i = 0; i < Format1.Length; i++)
        {
            Rejection(Format1[..i]);
            Rejection(Changed(i));
        }
    }

    [Fact]
    public void Damage_under_a_valid_checksum_is_rejected_or_gives_a_working_graph()
    {
        var (twins, random, accepted) = (new TwinIndexes(400), new Random(TestSeed.Value), 0);
        var intact = twins.Save();
        for (var round = 0; round < 200; round++)
        {
            var file = intact[..(round % 10 == 0 ? random.Next(40, intact.Length) : intact.Length)];
            random.NextBytes(file.AsSpan(random.Next(20, file.Length - 8), random.Next(1, 6)));
            BitConverter.GetBytes(XxHash3.HashToUInt64(file.AsSpan(..^8))).CopyTo(file.AsSpan(^8));
            if (Record.Exception(() => twins.Restart(file)) is { } error)
            {
                error.ShouldBeOfType<InvalidDataException>();
                continue;
            }
            accepted++;
            twins.Set(random.Next(20), twins.Next());
            twins.Linker.Nodes.ShouldBe(400);
            twins.Graph.Nearest(twins.Next(), 5, 5, null, null, new Budget()).Count.ShouldBe(5);
        }
        accepted.ShouldBeInRange(10, 190);
    }

    private static byte[] Changed(int offset) => [.. Format1.Select((b, i) => i == offset ? (byte)(b + 1) : b)];

    private static string Rejection(byte[] file) =>
        Should.Throw<InvalidDataException>(() => GraphFile.Read(new MemoryStream(file), Id)).Message;
}
