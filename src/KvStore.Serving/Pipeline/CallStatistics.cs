using KvStore.Commands.Execution;
using KvStore.Commands.Views.Statistics;
using KvStore.Core.Replication.Consistency;
using KvStore.Protocol.Resp;
using KvStore.Serving.Views.Statistics;

namespace KvStore.Serving.Pipeline;

/// <summary>The counts and times of commands, for INFO, SLOWLOG and the metrics. Used on the store's turn.</summary>
public sealed class CallStatistics
{
    private readonly TimeProvider _time;

    // By ordinal. The metrics leave these out, so that their sum over all nodes has each call once.
    private readonly CommandStatistics?[] _forwarded;

    internal CallStatistics(CommandTable table, TimeProvider time)
    {
        (_time, Commands) = (time, [.. table.WithSubcommands.Select(static c => new CommandStatistics(c.Name))]);
        (Latency, _forwarded) = (new(time), new CommandStatistics?[Commands.Length]);
        SlowLog.ThresholdChanged = LargeRequests.ThresholdChanged = LargeReplies.ThresholdChanged = TimeNextCalls;
    }

    /// <summary>The events that took long.</summary>
    public LatencyMonitor Latency { get; }

    /// <summary>The totals of all commands.</summary>
    public CommandCounters Counters { get; } = new();

    /// <summary>By <see cref="CommandSpec.Ordinal"/>.</summary>
    internal CommandStatistics[] Commands { get; }

    /// <summary>The calls that ran here, together with those that other nodes ran for this node's clients.</summary>
    internal IEnumerable<CommandStatistics> WithForwarded =>
        Commands.Zip(_forwarded, static (own, forwarded) => forwarded is null ? own : own.Plus(forwarded));

    /// <summary>The time that commands took at each level above one, both phases included.</summary>
    internal IReadOnlyList<CommandStatistics> Levels { get; } =
        [new("leader"), new("quorum"), new("all"), new("linearizable")];

    internal ErrorStatistics Errors { get; } = new();

    internal SlowLog SlowLog { get; } = new();

    internal SlowLog LargeRequests { get; } = new() { Threshold = -1 };

    internal SlowLog LargeReplies { get; } = new() { Threshold = -1 };

    /// <summary>Only timed calls are measured, so all are timed while a log of large commands is on.</summary>
    internal bool LogsSizes => LargeRequests.Threshold >= 0 || LargeReplies.Threshold >= 0;

    internal RateMeter Rate { get; } = new();

    /// <summary>
    /// Looks at how many commands were executed, for the rate that INFO tells; the store calls it with its timer.
    /// </summary>
    /// <param name="elapsedMs">On a clock that is not set back.</param>
    public void SampleRate(long elapsedMs) => Rate.Sample(Counters.Processed, elapsedMs);

    /// <summary>
    /// Counts an error that replaces a batch's replies after it was executed, such as TIMEOUT. Called on the store's
    /// turn.
    /// </summary>
    /// <param name="error">The error line, which begins with its code.</param>
    public void CountLateError(string error)
    {
        ArgumentNullException.ThrowIfNull(error);
        Errors.Count(System.Text.Encoding.Latin1.GetBytes(error.Split(' ', 2)[0]));
    }

    /// <summary>All that was counted, as it is now. Called on the store's turn.</summary>
    public ExecutorFigures Figures() => new(
        Counters.Processed,
        Rate.PerSecond,
        Counters.Hits,
        Counters.Misses,
        Counters.Rejected,
        Counters.Failed,
        [.. Errors.Kinds.Select(static kind => new ErrorFigure(kind.Code, kind.Count - kind.Relayed))],
        [.. Commands.Where(static c => c.Calls > 0 || c.Rejected > 0).Select(static c => c.Figures)],
        [.. Levels.Where(static l => l.Calls > 0).Select(static l => l.Figures)]);

    internal CommandStatistics ForwardedOf(CommandSpec spec) => _forwarded[spec.Ordinal] ??= new(spec.Name);

    internal double MicrosecondsSince(long timestamp) => _time.GetElapsedTime(timestamp).TotalMicroseconds;

    /// <summary>Counts commands that waited for other nodes from a timestamp until now.</summary>
    internal void CountAtLevel(ConsistencyLevel level, long startedAt, int commands)
    {
        var statistics = Levels[(int)level - 1];
        statistics.AddTime(MicrosecondsSince(startedAt), commands);
        statistics.Calls += commands;
    }

    /// <summary>Forgets all that was counted, but for SLOWLOG.</summary>
    internal void Reset()
    {
        Counters.Reset();
        Errors.Reset();
        Array.Clear(_forwarded);
        foreach (var statistics in Commands.Concat(Levels))
            statistics.Reset();
    }

    internal void CountFailure(CommandStatistics statistics, ReplyWriter reply)
    {
        statistics.Failed++;
        CountError(reply);
    }

    internal void CountError(ReplyWriter reply)
    {
        Errors.Count(reply.ErrorCode);
        reply.ForgetError();
    }

    // Others may be worth it now.
    private void TimeNextCalls()
    {
        foreach (var statistics in Commands)
            statistics.NextTimed = 0;
    }
}
