using KvStore.Core.TestKit.Chaos;

namespace KvStore.Core.Tests.Replication;

/// <summary>A little of what <c>kv-sim replicas</c> does for as long as it is asked to.</summary>
[Trait("Category", "Gate")]
public sealed class ChaosTests
{
    /// <summary>
    /// Each of these ended unequal, with deletions that stayed, or with a replica that never served, before the rules
    /// were what they are.
    /// </summary>
    [Theory]
    [InlineData(6932370)]
    [InlineData(502366)]
    [InlineData(1038)]
    [InlineData(1051)]
    [InlineData(1093)]
    [InlineData(20418)]
    [InlineData(23970)]
    [InlineData(100694)]
    [InlineData(104569)]
    [InlineData(106761)]
    [InlineData(107500)]
    [InlineData(311668)]
    [InlineData(1029425)]
    [InlineData(80028911)]
    [InlineData(90052798)]
    public void A_seed_that_once_failed_ends_well(int seed) => ChaosRun.Run(seed, hasHashes: false).ShouldBeNull();

    [Fact]
    public void Once_faults_stop_all_replicas_serve_the_same_and_fall_silent() =>
        Enumerable.Range(1, 40)
            .Select(static seed => (seed, ChaosRun.Run(seed, hasHashes: true)))
            .Where(static run => run.Item2 is not null)
            .ShouldBeEmpty();
}
