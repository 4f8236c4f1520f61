using KvStore.Simulator.Checks.Rest;

namespace KvStore.Simulator.Tests.Checks;

/// <summary>What counts as sent at rest. A look is taken once a second; stores send two messages in between.</summary>
public sealed class RestWatchTests
{
    private readonly RestWatch _watch = new();
    private readonly Dictionary<string, long> _sent = new(StringComparer.Ordinal) { ["D"] = 0 };
    private int _second;

    [Fact]
    public void What_is_sent_within_ten_seconds_of_rest_is_counted()
    {
        for (var i = 0; i < 10; i++)
            Look().ShouldBeNull();
        Look()!.Sent["D"].ShouldBe(20);
        _watch.IsOver.ShouldBeTrue();
    }

    [Fact]
    public void A_session_that_meets_tombstones_which_only_one_side_has_collected_is_not_sent_at_rest()
    {
        Look(changes: true).ShouldBeNull();
        _sent["D"] += 190;
        Look(compares: true).ShouldBeNull();
        _sent["D"] += 190;
        var traffic = LookUntilCounted();
        traffic.Duration.ShouldBe(TimeSpan.FromSeconds(10));
        traffic.Sent["D"].ShouldBe(20);
    }

    [Fact]
    public void Sessions_without_end_are_counted()
    {
        var traffic = LookUntilCounted(compares: true, sent: 500);
        traffic.Sent["D"].ShouldBe(5_000);
    }

    [Fact]
    public void Where_something_else_was_unsettled_in_between_the_ten_seconds_begin_anew()
    {
        for (var i = 0; i < 8; i++)
            Look();
        _second += 5;
        _sent["D"] += 1_000;
        LookUntilCounted().Sent["D"].ShouldBe(20);
    }

    [Fact]
    public void The_count_waits_until_values_have_stopped_expiring()
    {
        for (var i = 0; i < 17; i++)
            Look(changes: true, sent: 50).ShouldBeNull();
        LookUntilCounted().Sent["D"].ShouldBe(20);
    }

    private RestTraffic LookUntilCounted(bool compares = false, int sent = 2)
    {
        for (var i = 0; i < 30; i++)
        {
            if (Look(compares: compares, sent: sent) is { } traffic)
                return traffic;
        }
        throw new InvalidOperationException("Nothing was counted within thirty seconds.");
    }

    private RestTraffic? Look(bool changes = false, bool compares = false, int sent = 2)
    {
        _sent["D"] += sent;
        return _watch.Look(TimeSpan.FromSeconds(++_second), changes, compares, _sent);
    }
}
