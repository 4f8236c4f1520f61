using KvStore.Core.Replication.Messages;

namespace KvStore.Core.Tests.Replication.Consensus;

/// <summary>A record vouches for a stream without a boundary only if it has dropped no boundary since.</summary>
public sealed class TermRecordTests
{
    [Theory]
    [InlineData(15, 1, true)]
    [InlineData(16, 85, true)]
    [InlineData(16, 84, false)]
    [InlineData(40, 84, false)]
    public void Only_the_newest_boundaries_are_sure_to_be_kept(int boundaries, long earlier, bool hasAll)
    {
        var record = Record(number: 100) with
        {
            Boundaries =
            [
                .. Enumerable.Range(0, boundaries).Select(
                    static age => new Boundary(new((ulong)age + 2), 100 - age, BoundaryPhase.Recorded, new(1, 1), 0)),
            ],
        };

        record.HasBoundariesSince(Record(earlier)).ShouldBe(hasAll);
    }

    [Fact]
    public void A_record_says_nothing_about_another_database() =>
        (Record(number: 2) with { Generation = 2 }).HasBoundariesSince(Record(number: 1)).ShouldBeFalse();

    private static TermRecord Record(long number) => new(Generation: 1, number, new((ulong)number, new(1)));
}
