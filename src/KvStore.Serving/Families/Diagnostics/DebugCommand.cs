using System.Globalization;
using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core.Flow;
using KvStore.Serving.Families.Server;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Families.Diagnostics;

/// <summary>DEBUG: what tests need, and what can be done without harm to others.</summary>
internal static class DebugCommand
{
    /// <summary>
    /// A client that wants to sleep longer gets an error: its connection would be kept all the time, also when it has
    /// gone.
    /// </summary>
    private const double MaxSleepSeconds = 60;

    private static readonly string[] HelpLines =
    [
        "DEBUG <subcommand> [<arg> [value] [opt] ...]. Subcommands are:",
        "DIGEST",
        "    Return a digest of all keys, versions and values.",
        "RELOAD",
        "    Write a snapshot and reply when it is on disk. It is not reloaded.",
        "SET-ACTIVE-EXPIRE <0|1>",
        "    Enable or disable active expiry. If disabled, keys expire only on access.",
        "SLEEP <seconds>",
        "    Reply after this delay. Only this connection is blocked.",
        "HELP",
        "    Prints this help.",
    ];

    public static void Debug(ref CommandContext context)
    {
        if (context.Count == 2 && context.Is(1, "DIGEST"u8))
            Digest(ref context);
        else if (context.Count == 2 && context.Is(1, "HELP"u8))
            Help(ref context);
        else if (context.Is(1, "RELOAD"u8))
            SnapshotCommands.Save(ref context);
        else if (context.Count == 3 && context.Is(1, "SLEEP"u8))
            Sleep(ref context);
        else if (context.Count == 3 && context.Is(1, "SET-ACTIVE-EXPIRE"u8))
            SetActiveExpire(ref context);
        else
            context.Reply.Error(Errors.WrongArguments(in context));
    }

    // 128 bits in the 40 digits that a SHA-1 would take, which is what clients expect.
    private static void Digest(ref CommandContext context) =>
        context.Reply.Simple(Encoding.ASCII.GetBytes($"{context.Replica.Data.Digest():x40}"));

    private static void Help(ref CommandContext context)
    {
        context.Reply.Array(HelpLines.Length);
        foreach (var line in HelpLines)
            context.Reply.Line(line);
    }

    private static void SetActiveExpire(ref CommandContext context)
    {
        context.Server.SweepsExpired = !context[2].SequenceEqual("0"u8);
        context.Reply.Ok();
    }

    // Redis sleeps with all its clients. Here the others go on, and so does the cluster.
    private static void Sleep(ref CommandContext context)
    {
        var time = context.Time;
        if (context.Session.Continuation is not SleepWait wait)
        {
            // What is no number is none, as in Redis.
            _ = double.TryParse(context[2], NumberStyles.Float, null, out var seconds);
            if (seconds > MaxSleepSeconds)
            {
                context.Reply.Error($"ERR DEBUG SLEEP takes at most {MaxSleepSeconds} seconds");
                return;
            }
            wait = new SleepWait(time, time.GetTimestamp(), TimeSpan.FromSeconds(seconds > 0 ? seconds : 0));
        }
        if (!wait.IsOver && !context.IsNested)
        {
            context.Suspend(wait);
            return;
        }
        context.StartedAt = wait.StartedAt;
        context.Reply.Ok();
    }

    /// <summary>Since when it sleeps, as a timestamp, and for how long.</summary>
    private sealed record SleepWait(TimeProvider Time, long StartedAt, TimeSpan Duration) : IContinuation
    {
        public bool IsOver => Time.GetElapsedTime(StartedAt) >= Duration;

        public Wait NextChange(Signals signals) => signals.Tick.Next;
    }
}
