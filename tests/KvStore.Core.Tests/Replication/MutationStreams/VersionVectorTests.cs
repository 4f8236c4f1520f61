using KvStore.Core.Replication.Messages;

namespace KvStore.Core.Tests.Replication.MutationStreams;

public sealed class VersionVectorTests
{
    [Fact]
    public void The_maximum_has_each_origin_once_with_its_greatest_number_and_clock()
    {
        var random = new Random(TestSeed.Value);
        for (var round = 0; round < 500; round++)
        {
            var (one, other) = (Draw(random), Draw(random));
            var expected = one.Concat(other).GroupBy(static entry => entry.Key, static entry => entry.Value)
                .Select(static marks => KeyValuePair.Create(marks.Key, marks.Aggregate(OriginMark.Max)));

            VersionVector.Max(one, other).ShouldBe(new VersionVector(expected));
        }
    }

    private static VersionVector Draw(Random random) => new(
        Enumerable.Range(1, 6).Where(_ => random.Next(2) == 0).Select(origin => KeyValuePair.Create(
            new IncarnationId((ulong)origin), new OriginMark(random.Next(4), (ulong)random.Next(4)))));
}
