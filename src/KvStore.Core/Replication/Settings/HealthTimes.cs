namespace KvStore.Core.Replication.Context;

/// <summary>Every time that judges a peer or limits a wait for one. All derive from the leader timeout.</summary>
/// <param name="TimeoutMs">A silent peer is absent after this long, and a symptom must last as long to count.</param>
internal readonly record struct HealthTimes(long TimeoutMs)
{
    /// <summary>The most that one tick counts. The rest is this replica's own pause, and no peer's fault.</summary>
    public const long MaxTickMs = 200;

    /// <summary>Three turns of the longest kind: a draft, its commit, and the same on the followers.</summary>
    public const long LongTurnsMs = 30_000;

    /// <summary>Delays that differ by a smaller factor are about equal.</summary>
    public const int SlowFactor = 4;

    /// <summary>A smaller difference between two delays is noise.</summary>
    public long JitterMs => TimeoutMs / 60;

    /// <summary>How far flow control lets a healthy peer fall behind. A command may cross ten such queues.</summary>
    public long BacklogMs => TimeoutMs / 30;

    /// <summary>The longest round trip that distance explains.</summary>
    public long DistanceMs => TimeoutMs / 6;

    /// <summary>After a longer pause, this replica's peers may have gone on without it.</summary>
    public long PauseMs => TimeoutMs / 2;

    /// <summary>The wait for a lagging peer. It allows for one lost message.</summary>
    public long GraceMs => 2 * TimeoutMs / 3;

    /// <summary>The wait for a healthy peer.</summary>
    public long PatienceMs => 2 * TimeoutMs;

    /// <summary>By then, every node has learned of a change.</summary>
    public long SettleMs => 3 * TimeoutMs;

    /// <summary>A lagging peer is healthy again after this long without a symptom.</summary>
    public long ProbationMs => 5 * TimeoutMs;
}
