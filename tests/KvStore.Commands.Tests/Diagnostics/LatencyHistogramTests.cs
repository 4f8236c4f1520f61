using KvStore.Serving.Views.Statistics;

namespace KvStore.Commands.Tests.Diagnostics;

public sealed class LatencyHistogramTests
{
    private readonly TestStore _store = new();

    [Theory]
    [InlineData(0, 0)]
    [InlineData(1.024, 0)]
    [InlineData(1.025, 1)]
    [InlineData(2.048, 1)]
    [InlineData(2.049, 2)]
    [InlineData(1_000_000, 20)]
    [InlineData(60_000_000, 26)]
    [InlineData(1e12, 27)]
    public void A_time_falls_into_the_first_bucket_whose_bound_it_does_not_exceed(double microseconds, int bucket) =>
        LatencyHistogram.BucketOf(microseconds).ShouldBe(bucket);

    [Fact]
    public void The_monitor_keeps_the_commands_from_its_threshold_on_until_it_is_reset()
    {
        _store.Send("CONFIG SET latency-monitor-threshold 100\n");
        foreach (var (command, milliseconds) in ((string, int)[])[("GET a", 70), ("KEYS a*", 300)])
        {
            _store.Time.Step = TimeSpan.FromMilliseconds(milliseconds);
            _store.Send(command + "\n");
        }
        _store.Time.Step = TimeSpan.Zero;

        _store.Send("LATENCY LATEST\n").ShouldMatch(@"^command\n\d+\n300\n300\n\n$");
        _store.Send("LATENCY HISTORY command\n").ShouldMatch(@"^\d+\n300\n\n$");
        _store.Resp("LATENCY", "GRAPH", "command").ShouldContain("300 ms ####");
        _store.Resp("LATENCY", "DOCTOR").ShouldContain("SLOWLOG GET");
        // The middle of the bucket from 268 to 537 ms.
        _store.Resp("INFO", "latencystats").ShouldContain("latency_percentiles_usec_keys:p50=402653.184,p99=");
        _store.Send("LATENCY RESET fsync\nLATENCY RESET\nLATENCY RESET\n").ShouldBe("0\n1\n0\n");
    }

    // The steps are those in which redis-server 7.0.15 answered after DEBUG SLEEP 0.07, 0.3 and 1.2.
    [Fact]
    public void LATENCY_HISTOGRAM_answers_in_the_steps_of_Redis()
    {
        foreach (var milliseconds in (int[])[70, 300, 1200])
        {
            _store.Time.Step = TimeSpan.FromMilliseconds(milliseconds);
            _store.Send("KEYS a*\n");
        }
        _store.Time.Step = TimeSpan.Zero;
        _store.Resp("LATENCY", "HISTOGRAM", "keys", "get").ShouldBe(
            "*2\r\n$4\r\nkeys\r\n*4\r\n$5\r\ncalls\r\n:3\r\n$14\r\nhistogram_usec\r\n"
            + "*6\r\n:135266\r\n:1\r\n:541065\r\n:2\r\n:1073741\r\n:3\r\n");
    }

    [Fact]
    public void A_container_stands_for_its_subcommands_and_nothing_for_all_that_was_called()
    {
        _store.Send("CLIENT ID\nCLIENT GETNAME\nPING\n");
        _store.Send("LATENCY HISTOGRAM client\n").ShouldContain("client|getname");
        _store.Send("LATENCY HISTOGRAM client\n").ShouldNotContain("ping");
        _store.Send("LATENCY HISTOGRAM\n").ShouldContain("ping");
    }

    [Fact]
    public void Calls_that_are_not_timed_count_like_the_last_that_was_and_no_bucket_ever_shrinks()
    {
        var before = new long[LatencyHistogram.Buckets];
        for (var i = 0; i < 500; i++)
        {
            _store.Time.Step = TimeSpan.FromMicroseconds(i % 7 * 10);
            _store.Send("GET a\n");
            var get = _store.Parts.Statistics.Figures().Commands.Single(static c => c.Name == "get");
            get.Durations.Sum().ShouldBe(i + 1);
            get.Durations.Zip(before).ShouldAllBe(static pair => pair.First >= pair.Second);
            before = [.. get.Durations];
        }
    }
}
