using KvStore.Engine.Membership;

namespace KvStore.Engine.Tests.Membership;

public sealed class PauseAwareFailureDetectorTests
{
    private const int ReaperIntervalMs = 250;

    private readonly PauseAwareFailureDetector _detector;
    private long _nowMs = 1_000_000;

    public PauseAwareFailureDetectorTests()
    {
        var config = ConfigurationFactory.ParseString("""
            threshold = 8.0, max-sample-size = 1000, min-std-deviation = 100ms
            heartbeat-interval = 1s, acceptable-heartbeat-pause = 3s, longest-step = 1s
            """);
        _detector = new PauseAwareFailureDetector(config, () => _nowMs);
        for (var i = 0; i < 20; i++)
        {
            Run(milliseconds: 1_000);
            _detector.HeartBeat();
        }
    }

    [Fact]
    public void A_pause_of_this_node_leaves_the_peer_available()
    {
        _nowMs += 40_000;
        _detector.IsAvailable.ShouldBeTrue();
    }

    [Fact]
    public void A_silent_peer_is_available_for_the_acceptable_pause_and_then_not()
    {
        Run(milliseconds: 4_000).ShouldBeTrue();
        Run(milliseconds: 1_000).ShouldBeFalse();
    }

    [Fact]
    public void A_peer_that_died_during_a_pause_of_this_node_is_found_afterwards()
    {
        _nowMs += 40_000;
        Run(milliseconds: 5_000).ShouldBeFalse();
    }

    [Fact]
    public void A_pause_of_this_node_does_not_slow_down_later_detection()
    {
        _nowMs += 40_000;
        _detector.HeartBeat();
        Run(milliseconds: 5_000).ShouldBeFalse();
    }

    // Lets time pass while the cluster reads the detector, and returns the last reading.
    private bool Run(int milliseconds)
    {
        var isAvailable = true;
        for (var passed = 0; passed < milliseconds; passed += ReaperIntervalMs)
        {
            _nowMs += ReaperIntervalMs;
            isAvailable = _detector.IsAvailable;
        }
        return isAvailable;
    }
}
