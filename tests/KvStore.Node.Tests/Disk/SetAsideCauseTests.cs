using KvStore.Core.Replication.Lifecycle;
using KvStore.Core.Replication.LogItems;
using KvStore.Node.Log;

namespace KvStore.Node.Tests.Disk;

/// <summary>The remedy of a set-aside file, as a restarted node finds it.</summary>
public sealed class SetAsideCauseTests
{
    private const string Backup = "set-aside-1.kvb";

    [Theory]
    [InlineData(DiscardCause.OtherDatabase, "--newer")]
    [InlineData(DiscardCause.Outdated, null)]
    [InlineData(DiscardCause.Forgotten, null)]
    [InlineData(DiscardCause.Forked, null)]
    [InlineData(null, null)]
    public void A_whole_keyspace_is_merged_only_into_another_database(DiscardCause? cause, string? mode) =>
        ShouldAdvise(mode, SetAsideCause.Of(cause).MarkerOf(Backup));

    [Theory]
    [InlineData(MergeObstacle.Setting, "--newer")]
    [InlineData(MergeObstacle.OtherDatabase, "--newer")]
    [InlineData(MergeObstacle.MovedSlots, "--merge")]
    [InlineData(MergeObstacle.UnknownCutoff, null)]
    [InlineData(MergeObstacle.Flush, null)]
    public void Returned_writes_are_merged_only_if_the_majority_never_had_them(MergeObstacle obstacle, string? mode) =>
        ShouldAdvise(mode, SetAsideCause.Of(obstacle).MarkerOf(Backup));

    [Theory]
    [InlineData("cause-set-aside-1.kvb.other-database", "--newer")]
    [InlineData("cause-set-aside-2.kvb.other-database", null)]
    [InlineData("cause-set-aside-1.kvb.of-a-later-release", null)]
    public void Only_a_known_cause_of_the_same_file_counts(string marker, string? mode) => ShouldAdvise(mode, marker);

    private static void ShouldAdvise(string? mode, string marker)
    {
        var concern = SetAsideCause.Find(Backup, [marker, Backup]).ToConcern(Backup, "n1:6100", isSharded: false);

        concern.Remedy.Split("kv restore ")[1..].ShouldHaveSingleItem()
            .ShouldStartWith(mode is null ? $"{Backup} --at SCRATCH;" : $"{mode} {Backup} --at n1:6100;");
        concern.Action.ShouldBe(mode == "--newer" ? "merge" : null);
    }
}
