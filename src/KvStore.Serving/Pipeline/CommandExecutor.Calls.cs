using System.Runtime.CompilerServices;
using KvStore.Commands.Execution;
using KvStore.Serving.Views.Statistics;

namespace KvStore.Serving.Pipeline;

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

    /// <summary>
    /// Moves the time of the turn on after a slow command, so that a leader notices its own silence before it runs the
    /// next one. Time stands still within a transaction or script.
    /// </summary>
    private void PassTime(double microseconds)
    {
        if (microseconds >= SlowMicroseconds)
            _views.Replica.Advance(_views.Replica.NowMs + (long)(microseconds / 1000));
    }

    /// <summary>Runs an admitted command.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void Call(CommandSpec spec, ref CommandContext context)
    {
        var statistics = _statistics.Commands[spec.Ordinal];
        if (statistics.Calls < statistics.NextTimed && context.Count <= spec.MaxQuickArguments)
            Invoke(spec, ref context);
        else
            CallTimed(spec, statistics, ref context);
        if (context.IsSuspended)
            return;
        statistics.Calls++;
        if (context.Reply.HasError)
            _statistics.CountFailure(statistics, context.Reply);
    }

    /// <summary>Runs a blocked command again, because its key is ready.</summary>
    internal void CallBlocking(ref CommandContext context)
    {
        context.IsRepeated = true;
        try
        {
            var startedAt = _views.Time.GetTimestamp();
            Invoke(context.Spec, ref context);
            var microseconds = _statistics.MicrosecondsSince(startedAt);
            if (context.Reply.WrittenBytes > 0 && _statistics.SlowLog.Takes(microseconds))
                _statistics.SlowLog.Add(SlowCommand.Describe(in context, (long)microseconds));
            if (context.Reply.HasError)
                _statistics.CountFailure(_statistics.Commands[context.Spec.Ordinal], context.Reply);
        }
        catch (Exception error) when (MayRecover(error, context.Spec))
        {
            Recover(ref context, error);
        }
    }

    /// <summary>Runs a slice of a suspended command in place of its method. The last one counts as the call.</summary>
    internal void CallSlice(CommandMethod slice, ref CommandContext context)
    {
        InvokeObserved(slice, ref context, _observers);
        _statistics.Commands[context.Spec.Ordinal].Calls += context.IsSuspended ? 0 : 1;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void CallTimed(CommandSpec spec, CommandStatistics statistics, ref CommandContext context)
    {
        context.StartedAt = _views.Time.GetTimestamp();
        Invoke(spec, ref context);
        if (context.IsSuspended)
            return;
        // In fractions: most commands take less than one.
        var microseconds = (_views.Time.GetTimestamp() - context.StartedAt) * 1e6 / _views.Time.TimestampFrequency;
        if (!context.IsNested)
            PassTime(microseconds);
        var isSampled = context.Count <= spec.MaxQuickArguments
            && !_statistics.SlowLog.TimesAll && !_statistics.LogsSizes && statistics.Calls >= FirstCalls;
        statistics.AddTime(microseconds, isSampled ? CallsPerSample : 1);
        if (!context.IsNested)
            _parts.Budget.SpendTime(microseconds * (isSampled ? CallsPerSample : 1));
        _statistics.Latency.Record(
            spec.Has(CommandFlags.Fast) ? LatencyMonitor.FastCommand : LatencyMonitor.Command, microseconds / 1000);
        // The commands of a transaction are logged one by one. A blocked command is logged when it is served.
        if (spec.Role == TransactionRole.Executes)
            return;
        if (_statistics.SlowLog.Takes(microseconds) && context.Waiter is null)
            _statistics.SlowLog.Add(SlowCommand.Describe(ref context, (long)microseconds));
        if (_statistics.LogsSizes)
        {
            LogSize(_statistics.LargeRequests, in context, SlowCommand.SizeOf(in context).Request);
            LogSize(_statistics.LargeReplies, in context, context.Reply.WrittenBytes);
        }
    }

    private static void LogSize(SlowLog log, ref readonly CommandContext context, long bytes)
    {
        if (log.Takes(bytes))
            log.Add(SlowCommand.Describe(in context, bytes));
    }
}
