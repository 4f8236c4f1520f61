using System.Runtime.CompilerServices;
using KvStore.Commands.Views.Statistics;
using KvStore.Core;
using KvStore.Core.Replication.Consistency;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution;

/// <content>Counts what is executed, and times some of it.</content>
public sealed partial class CommandExecutor
{
    /// <summary>
    /// Of the calls of a command in constant time one in so many is timed, the first included. To read the clock for
    /// each would cost a tenth of the throughput of long pipelines.
    /// </summary>
    private const int CallsPerSample = 64;

    /// <summary>
    /// Of a command the first calls are all timed: the very first is compiled meanwhile, and must not stand for others.
    /// </summary>
    private const int FirstCalls = 4;

    /// <summary>After a command this slow, the time of the turn moves on.</summary>
    private const int SlowMicroseconds = 100_000;

    /// <summary>By <see cref="CommandSpec.Ordinal"/>.</summary>
    internal CommandStatistics[] Statistics { get; }

    /// <summary>The time that commands took at each level above one, both phases included.</summary>
    internal IReadOnlyList<CommandStatistics> LevelStatistics { get; } =
        [new("leader"), new("quorum"), new("all"), new("linearizable")];

    internal ErrorStatistics ErrorStatistics { get; } = new();

    internal SlowLog SlowLog { get; } = new();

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
        ErrorStatistics.Count(System.Text.Encoding.Latin1.GetBytes(error.Split(' ', 2)[0]));
    }

    /// <summary>All that was counted, as it is now. Called on the store's turn.</summary>
    public ExecutorFigures Figures() => new(
        Counters.Processed,
        Rate.PerSecond,
        Counters.Hits,
        Counters.Misses,
        Counters.Rejected,
        Counters.Failed,
        [.. ErrorStatistics.Kinds.Select(static kind => new ErrorFigure(kind.Code, kind.Count))],
        [.. Statistics.Where(static c => c.Calls > 0 || c.Rejected > 0).Select(static c => c.Figures)],
        [.. LevelStatistics.Where(static l => l.Calls > 0).Select(static l => l.Figures)]);

    /// <summary>Counts commands that waited for other nodes from a timestamp until now.</summary>
    internal void CountAtLevel(ConsistencyLevel level, long startedAt, int commands)
    {
        var statistics = LevelStatistics[(int)level - 1];
        statistics.AddTime(Time.GetElapsedTime(startedAt).TotalMicroseconds, commands);
        statistics.Calls += commands;
    }

    /// <summary>
    /// Moves the time of the turn on after a slow command, so that a leader notices its own silence before it runs the
    /// next one. Time stands still within a transaction or script.
    /// </summary>
    internal void PassTime(double microseconds)
    {
        if (microseconds >= SlowMicroseconds)
            Views.Replica.Advance(Views.Replica.NowMs + (long)(microseconds / 1000));
    }

    /// <summary>Forgets all that was counted, but for SLOWLOG.</summary>
    internal void ResetStatistics()
    {
        Counters.Reset();
        ErrorStatistics.Reset();
        foreach (var statistics in Statistics.Concat(LevelStatistics))
            statistics.Reset();
    }

    // Others may be worth it now.
    private void TimeNextCalls()
    {
        foreach (var statistics in Statistics)
            statistics.NextTimed = 0;
    }

    /// <summary>Runs an admitted command.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void Call(CommandSpec spec, ref CommandContext context)
    {
        var statistics = Statistics[spec.Ordinal];
        if (statistics.Calls < statistics.NextTimed)
            Invoke(spec, ref context);
        else
            CallTimed(spec, statistics, ref context);
        if (context.IsSuspended)
            return;
        statistics.Calls++;
        if (context.Reply.HasError)
            CountFailure(statistics, context.Reply);
    }

    /// <summary>Runs a blocked command again, because its key is ready.</summary>
    internal void CallBlocking(ref CommandContext context)
    {
        try
        {
            Invoke(context.Spec, ref context);
            if (context.Reply.HasError)
                CountFailure(Statistics[context.Spec.Ordinal], context.Reply);
        }
        catch (Exception error) when (error is not (OutOfMemoryException or CorruptStateException))
        {
            Recover(ref context, error);
        }
    }

    /// <summary>Runs a slice of a suspended command in place of its method. The last one counts as the call.</summary>
    internal void CallSlice(CommandMethod slice, ref CommandContext context)
    {
        InvokeObserved(slice, ref context, _observers);
        Statistics[context.Spec.Ordinal].Calls += context.IsSuspended ? 0 : 1;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void CallTimed(CommandSpec spec, CommandStatistics statistics, ref CommandContext context)
    {
        context.StartedAt = Views.Time.GetTimestamp();
        Invoke(spec, ref context);
        if (context.IsSuspended)
            return;
        // In fractions: most commands take less than one.
        var microseconds = (Views.Time.GetTimestamp() - context.StartedAt) * 1e6 / Views.Time.TimestampFrequency;
        if (!context.IsNested)
            PassTime(microseconds);
        var isSampled = spec.IsConstantTime && !SlowLog.TimesAll && statistics.Calls >= FirstCalls;
        statistics.AddTime(microseconds, isSampled ? CallsPerSample : 1);
        // What a transaction executes is there by itself.
        if (SlowLog.Takes(microseconds) && spec.Name != "exec")
            SlowLog.Add(SlowCommand.Describe(ref context, (long)microseconds));
    }

    private void CountFailure(CommandStatistics statistics, ReplyWriter reply)
    {
        statistics.Failed++;
        CountError(reply);
    }

    internal void CountError(ReplyWriter reply)
    {
        ErrorStatistics.Count(reply.ErrorCode);
        reply.ForgetError();
    }
}
