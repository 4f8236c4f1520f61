using Akka.Remote;

namespace KvStore.Engine.Membership;

/// <summary>
/// Akka's phi accrual failure detector on a clock that skips this node's own pauses. A node that was stopped or starved
/// has not read its heartbeats, and would otherwise mark healthy peers unreachable when it resumes.
/// </summary>
public sealed class PauseAwareFailureDetector : PhiAccrualFailureDetector
{
    /// <summary>Called by Akka.NET.</summary>
    public PauseAwareFailureDetector(Config config, EventStream events)
        : this(config, DefaultClock)
    {
    }

    internal PauseAwareFailureDetector(Config config, Clock clock)
        : base(
            config.GetDouble("threshold"),
            config.GetInt("max-sample-size"),
            config.GetTimeSpan("min-std-deviation"),
            config.GetTimeSpan("acceptable-heartbeat-pause"),
            config.GetTimeSpan("heartbeat-interval"),
            new RunningClock(clock, (long)config.GetTimeSpan("longest-step").TotalMilliseconds).Read)
    {
    }

    // The cluster reads a detector at every tick of its reaper, so a longer gap between two readings is a pause.
    private sealed class RunningClock(Clock clock, long longestStepMs)
    {
        private readonly Lock _gate = new();
        private long _lastMs = clock();
        private long _runningMs;

        public long Read()
        {
            lock (_gate)
            {
                var nowMs = clock();
                _runningMs += Math.Min(nowMs - _lastMs, longestStepMs);
                _lastMs = nowMs;
                return _runningMs;
            }
        }
    }
}
