using KvStore.Hosting.Web;
using KvStore.Serving.Views.Statistics;

namespace KvStore.Host.Tests.Web;

public sealed class NodeMetricsTests
{
    [Fact]
    public void Metrics_are_families_of_samples_in_the_text_format_of_Prometheus()
    {
        using var instruments = new NodeInstruments(static () => Statuses.Well);
        using var metrics = new NodeMetrics(instruments);
        var text = "\n" + metrics.Collect();
        text.ShouldContain(
            """

            # HELP kvstore_errors_total Error replies, by error code.
            # TYPE kvstore_errors_total counter
            kvstore_errors_total{error="ERR"} 2

            """);
        text.ShouldContain("\nkvstore_data_size_bytes 900\n");
        text.ShouldContain("\nkvstore_log_sync_time_seconds_total 1.5\n");
        text.ShouldContain("\nkvstore_peer_lag{peer=\"n2\"} 4\n");
        text.ShouldContain("\nkvstore_is_leader 1\n");
        text.ShouldContain("\nkvstore_consensus_committed 70\n");
        text.ShouldContain("\nkvstore_consensus_rounds_total 30\n");
        text.ShouldContain("\nkvstore_consensus_terms_total 2\n");
        text.ShouldContain("\nkvstore_forwards_failed_total 2\n");
        text.ShouldContain("\n# TYPE dotnet_gc_pause_time_seconds_total counter\n");
    }

    [Fact]
    public void What_commands_take_is_a_cumulative_histogram_in_seconds()
    {
        using var instruments = new NodeInstruments(static () => Statuses.Well);
        using var metrics = new NodeMetrics(instruments);
        var text = metrics.Collect();
        const string name = "kvstore_command_duration_seconds";
        text.ShouldContain($"# TYPE {name} histogram\n");
        text.ShouldContain($"\n{name}_bucket{{command=\"get\",le=\"1.024E-06\"}} 0\n");
        text.ShouldContain($"\n{name}_bucket{{command=\"get\",le=\"4.096E-06\"}} 99\n");
        text.ShouldContain($"\n{name}_bucket{{command=\"get\",le=\"+Inf\"}} 100\n");
        text.ShouldContain($"\n{name}_sum{{command=\"get\"}} 0.00025\n{name}_count{{command=\"get\"}} 100\n");
        text.ShouldEndWith("\nkvstore_level_duration_seconds_count{level=\"quorum\"} 3\n");
    }

    [Fact]
    public void A_command_that_takes_seconds_falls_into_a_finite_bucket()
    {
        var durations = new long[LatencyHistogram.Buckets];
        durations[LatencyHistogram.BucketOf(5e6)] = 1;
        var commands = Statuses.Well.Commands with { Commands = [new("eval", 1, 0, 0, 5e6, durations)] };
        using var instruments = new NodeInstruments(() => Statuses.Well with { Commands = commands });
        using var metrics = new NodeMetrics(instruments);
        var text = metrics.Collect();
        text.ShouldContain("{command=\"eval\",le=\"4.294967296\"} 0\n");
        text.ShouldContain("{command=\"eval\",le=\"17.179869184\"} 1\n");
        text.ShouldContain("{command=\"eval\",le=\"68.719476736\"} 1\n");
    }

    [Fact]
    public void Replicas_and_peers_that_share_a_name_give_one_series_with_the_largest_value()
    {
        var well = Statuses.Well;
        using var instruments = new NodeInstruments(() => well with
        {
            Replication = well.Replication with { Away = [new("n3", 5), new("n3", 70)] },
            Members = [.. well.Members, well.Members[1] with { Address = "10.0.0.9:4053", Lag = 9 }],
        });
        using var metrics = new NodeMetrics(instruments);
        var samples = metrics.Collect().Split('\n').Where(static line => line is [not '#', ..]).ToList();
        samples.Select(static line => line[..line.LastIndexOf(' ')]).ShouldBeUnique();
        samples.ShouldContain("kvstore_replica_away_seconds{replica=\"n3\"} 70");
        samples.ShouldContain("kvstore_peer_lag{peer=\"n2\"} 9");
    }

    [Fact]
    public void A_node_that_has_not_begun_has_no_numbers()
    {
        using var instruments = new NodeInstruments(static () => null);
        using var metrics = new NodeMetrics(instruments);
        metrics.Collect().ShouldNotContain("\nkvstore_");
    }

    [Fact]
    public void Labels_and_help_are_escaped()
    {
        var text = new PrometheusText();
        text.Family("a", "gauge", "one\ntwo \\");
        text.Sample("", double.PositiveInfinity, new KeyValuePair<string, object?>("b.c", "x\"\\\ny"));
        text.ToString().ShouldBe("# HELP a one\\ntwo \\\\\n# TYPE a gauge\na{b_c=\"x\\\"\\\\\\ny\"} +Inf\n");
    }
}
