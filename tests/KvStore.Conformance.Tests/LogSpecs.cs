using KvStore.Conformance.Fixtures;

namespace KvStore.Conformance;

public sealed class LogSpecs() : Spec("akka.loglevel = INFO")
{
    [Fact]
    public void A_failing_child_is_logged_with_its_exception()
    {
        var child = StartChild(Start(), "child");
        EventFilter.Exception<Fault>("loud").ExpectOne(() => child.Tell(new Do(static _ => throw new Fault("loud"))));
    }

    [Fact]
    public void Log_events_are_published_on_the_event_stream()
    {
        Sys.EventStream.Subscribe(TestActor, typeof(Warning));
        Logging.GetLogger(Sys, "somebody").Warning("hear");
        var logged = FishForMessage<Warning>(static e => e.Message.ToString() == "hear");
        logged.LogLevel().ShouldBe(LogLevel.WarningLevel);
        logged.LogSource.ShouldStartWith("somebody");
    }
}
