using KvStore.Engine.Logging;

namespace KvStore.Engine.Tests.Logging;

public sealed class AkkaLogFilterTests
{
    private readonly ManualClock _clock = new();
    private readonly AkkaLogFilter _filter;

    public AkkaLogFilterTests() => _filter = new AkkaLogFilter(_clock);

    [Fact]
    public void A_line_that_repeats_what_the_transport_reports_is_dropped() =>
        Passes(Warn<Cluster>("Association with remote system {0} has failed", 1)).ShouldBeFalse();

    [Fact]
    public void A_warning_of_Akka_passes_once_in_five_seconds_and_counts_the_others()
    {
        Enumerable.Range(0, 4).Select(peer => Passes(Warn<Cluster>("peer {0} is odd", peer)))
            .ShouldBe([true, false, false, false]);
        Passes(Warn<Cluster>("peer {0} is odd in another way", 1)).ShouldBeTrue();

        _clock.Seconds += 5;
        _filter.TryPass(Warn<Cluster>("peer {0} is odd", 5), out var more).ShouldBeTrue();
        more.ShouldContain("3 more like it");
    }

    [Fact]
    public void Warnings_without_a_template_share_the_limit_of_their_class()
    {
        Passes(new Warning("source", typeof(Cluster), "peer 1 is odd")).ShouldBeTrue();
        Passes(new Warning("source", typeof(Cluster), "peer 2 is odd")).ShouldBeFalse();
    }

    [Fact]
    public void The_stores_warnings_and_Akkas_information_are_not_limited()
    {
        LogEvent[] events =
        [
            Warn<AkkaLogFilterTests>("disk {0} is full", 1),
            Warn<DummyClassForStringSources>("logged under the name {0}", 1),
            new Info("source", typeof(Cluster), "welcome"),
        ];
        events.Concat(events).Select(Passes).ShouldAllBe(static passes => passes);
    }

    private static Warning Warn<TSource>(string template, int argument) =>
        new("source", typeof(TSource), new Templated(template, argument));

    private bool Passes(LogEvent logEvent) => _filter.TryPass(logEvent, out _);

    private sealed class Templated(string template, int argument)
        : LogMessage(DefaultLogMessageFormatter.Instance, template)
    {
        public override string Unformatted() => $"{argument}";

        public override IEnumerable<object> Parameters() => [argument];
    }

    private sealed class ManualClock : TimeProvider
    {
        public long Seconds { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Seconds;
    }
}
