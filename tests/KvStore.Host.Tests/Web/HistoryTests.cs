using KvStore.Node.Observation;
using KvStore.Serving.Views.Statistics;
using Microsoft.Extensions.Time.Testing;

namespace KvStore.Host.Tests.Web;

public sealed class HistoryTests : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly Hosting.Web.History _history;
    private NodeStatus? _status;

    public HistoryTests() => _history = new(() => _status, _time);

    [Fact]
    public void A_sample_has_the_rate_and_the_percentiles_of_its_own_interval()
    {
        Report(fast: 0, slow: 5000);
        Report(fast: 980, slow: 5020);
        var sample = _history.Since(0).ShouldHaveSingleItem();
        (sample.CommandsPerSecond, sample.DataBytes).ShouldBe((500, 900));
        (sample.P50, sample.P99, sample.P999).ShouldBe((0.52, 786.43, 1022.36));
    }

    [Fact]
    public void An_idle_interval_has_no_percentiles_and_a_silent_store_adds_no_sample()
    {
        Report(fast: 7);
        Report(fast: 7);
        _time.Advance(Hosting.Web.History.Interval);
        var sample = _history.Since(0).ShouldHaveSingleItem();
        (sample.CommandsPerSecond, sample.P50).ShouldBe((0, null));
    }

    [Fact]
    public void After_a_reset_of_the_statistics_only_the_new_calls_count()
    {
        Report(fast: 1000);
        Report(fast: 10);
        _history.Since(0).ShouldHaveSingleItem().CommandsPerSecond.ShouldBe(5);
    }

    [Fact]
    public void Only_the_last_hour_is_kept()
    {
        for (var i = 0; i < 1900; i++)
            Report(fast: i);
        var samples = _history.Since(0);
        (samples.Count, samples[^1].TimeMs).ShouldBe((1800, _time.GetUtcNow().ToUnixTimeMilliseconds()));
        _history.Since(samples[^2].TimeMs).ShouldBe([samples[^1]]);
    }

    public void Dispose() => _history.Dispose();

    // The totals of calls that took up to 1 µs, and 0.5 to 1 ms.
    private void Report(long fast, long slow = 0)
    {
        var durations = new long[LatencyHistogram.Buckets];
        (durations[0], durations[10]) = (fast, slow);
        _status = Statuses.Well with
        {
            Timestamp = _time.GetTimestamp(),
            Commands = Statuses.Well.Commands with { Commands = [new("get", fast + slow, 0, 0, 0, durations)] },
        };
        _time.Advance(Hosting.Web.History.Interval);
    }
}
