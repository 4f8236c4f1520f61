using KvStore.Core.Replication.Messages;

namespace KvStore.Core.Tests.Replication.Consensus;

public sealed class VotersTests
{
    [Theory]
    [InlineData(0, 1, 0)]
    [InlineData(1, 1, 1)]
    [InlineData(2, 2, 1)]
    [InlineData(3, 2, 2)]
    [InlineData(4, 3, 2)]
    [InlineData(5, 3, 3)]
    public void A_majority_is_more_than_half_and_half_meets_every_majority(int size, int majority, int fewestThatMeet)
    {
        var (voters, counts) = (new Voters(size), Enumerable.Range(0, size + 2).ToList());

        voters.Majority.ShouldBe(majority);
        counts.Where(voters.IsMajority).ShouldBe(counts.Skip(majority));
        counts.Where(voters.MeetsEveryMajority).ShouldBe(counts.Skip(fewestThatMeet));
    }
}
