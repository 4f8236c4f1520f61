namespace KvStore.Engine.Logging;

/// <summary>Counts the messages that Akka.Remote drops, which it reports in its log only.</summary>
internal sealed class RemotingLogCounters
{
    private long _tooLarge;
    private long _undeliverable;

    public long TooLarge => Interlocked.Read(ref _tooLarge);

    public long Undeliverable => Interlocked.Read(ref _undeliverable);

    /// <summary>Counts those of a membership's actor system.</summary>
    public void Watch(ActorSystem system)
    {
        var counter = system.ActorOf(Props.Create(() => new Counter(this)), "remoting-log-counter");
        system.EventStream.Subscribe(counter, typeof(Warning));
        system.EventStream.Subscribe(counter, typeof(Error));
    }

    private sealed class Counter(RemotingLogCounters counters) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (message is not LogEvent logEvent)
                return;
            if (logEvent.Cause?.GetType().Name == "OversizedPayloadException")
                Interlocked.Increment(ref counters._tooLarge);
            else if (AkkaLogFilter.Template(logEvent).Contains("erialization failed for", StringComparison.Ordinal))
                Interlocked.Increment(ref counters._undeliverable);
        }
    }
}
