using KvStore.Hosting.Web;
using KvStore.Node.Observation;

namespace KvStore.Host.Tests.Web;

public sealed class ColdConcernTests
{
    [Theory]
    [InlineData(100, 0, "^$")]
    [InlineData(100, 400, "^$")]
    [InlineData(400, 400, "kv.limits.memory is 400 MiB, so the data reaches its limit first")]
    [InlineData(600, 0, "the machine or container has 1000 MiB")]
    public void A_setting_that_leaves_no_room_for_the_keys_gets_advice(long valuesMb, long limitMb, string problem)
    {
        var status = With(new() { LimitBytes = valuesMb << 20 });
        status = status with
        {
            Data = status.Data with { LimitBytes = limitMb << 20 },
            Upkeep = new() { MachineMemoryBytes = 1000 << 20 },
        };

        string.Concat(Concerns.All(status).Select(static c => c.Problem).Where(static p => p.Contains("values-in")))
            .ShouldMatch(problem);
    }

    [Fact]
    public void The_disk_needs_room_for_the_cold_values_too() =>
        Concerns.Of(With(new() { Bytes = 1000 << 20 }) with { Upkeep = new() { FreeDiskBytes = 1500 << 20 } })
            .ShouldHaveSingleItem().ShouldContain("may need 2000 MB");

    [Fact]
    public void A_page_that_needs_no_login_counts_the_damaged_values_and_names_no_key() =>
        Concerns.Of(With(new() { Damaged = 2 }) with { SnapshotFailure = "the value of key 'secret' can't be read" })
            .ShouldHaveSingleItem().ShouldStartWith("2 cold values can't be read, and no snapshot is taken");

    [Fact]
    public void The_metrics_have_the_size_the_lookups_and_the_time_of_reads()
    {
        var status = With(new() { Bytes = 7, Hits = 3, Misses = 1, ReadMicroseconds = 500_000, Damaged = 2 });
        using var instruments = new NodeInstruments(() => status);
        using var metrics = new NodeMetrics(instruments);

        string[] expected =
        [
            "kvstore_cold_size_bytes 7", "kvstore_cold_lookups_total{result=\"miss\"} 1",
            "kvstore_cold_read_time_seconds_total 0.5", "kvstore_cold_damaged 2",
        ];
        expected.ShouldBeSubsetOf(metrics.Collect().Split('\n'));
    }

    private static NodeStatus With(ColdFigures cold) =>
        Statuses.Well with { Data = Statuses.Well.Data with { Cold = cold } };
}
