using KvStore.Core;
using KvStore.Client;
using KvStore.Simulator.Linearizability;

namespace KvStore.Simulator.Clients;

/// <summary>One command of one client, from its call to its return.</summary>
internal sealed class ClientOperation(
    int id, int client, int machine, string[] arguments, TimeSpan call, long machineMsAtCall)
{
    /// <summary>Counts from 0 through the run.</summary>
    public int Id => id;

    /// <summary>Which client.</summary>
    public int Client => client;

    /// <summary>Which machine it was sent to.</summary>
    public int Machine => machine;

    /// <summary>The incarnation id of the process that it was sent to.</summary>
    public IncarnationId Incarnation { get; init; }

    /// <summary>The id of the first operation of its transaction or script; its own if it is in none.</summary>
    public int Transaction { get; init; }

    /// <summary>True if it runs at a lower level than the run's other clients.</summary>
    public bool IsWeak { get; init; }

    /// <summary>The command and its arguments.</summary>
    public string[] Arguments => arguments;

    /// <summary>The command.</summary>
    public string Command => arguments[0];

    /// <summary>When it was sent.</summary>
    public TimeSpan Call => call;

    /// <summary>Until when its client's own connection was broken on purpose.</summary>
    public TimeSpan TroubledUntil { get; set; }

    /// <summary>What the machine's clock showed then, in Unix milliseconds.</summary>
    public long MachineMsAtCall => machineMsAtCall;

    /// <summary>When it was answered, or given up.</summary>
    public TimeSpan? Return { get; private set; }

    /// <summary>What the machine's clock showed then, in Unix milliseconds.</summary>
    public long MachineMsAtReturn { get; private set; }

    /// <summary>How it ended.</summary>
    public Outcome Outcome { get; private set; }

    /// <summary>The answer; null without one.</summary>
    public Reply? Reply { get; private set; }

    /// <summary>The same command as its node ended it after the client had left; null if that was not seen.</summary>
    public ClientOperation? Unread { get; private set; }

    /// <summary>A blocking command has ended after its client left. Without a reply, it was dropped unserved.</summary>
    public void EndUnread(TimeSpan now, Reply? reply)
    {
        Unread = new(id, client, machine, arguments, call, machineMsAtCall) { Outcome = Outcome.Failed };
        Unread.End(now, MachineMsAtReturn, reply);
    }

    /// <summary>It was answered.</summary>
    public void End(TimeSpan now, long machineMs, Reply? reply)
    {
        Return = now;
        MachineMsAtReturn = machineMs;
        Reply = reply;
        // The product says so itself where an error does not mean that nothing happened.
        if (reply is not null)
            Outcome = !reply.IsError ? Outcome.Ok
                : MayHaveBeenApplied(reply.ToString()) ? Outcome.Unknown
                : Outcome.Failed;
    }

    private static bool MayHaveBeenApplied(string error) =>
        error.Contains("may or may not", StringComparison.Ordinal)
        || error.Contains("may have been applied", StringComparison.Ordinal)
        || error.Contains("applied in some groups", StringComparison.Ordinal);

    /// <inheritdoc/>
    public override string ToString() =>
        $"#{id} client {client} at n{machine + 1}: {string.Join(' ', arguments)} -> {Outcome} {Reply}";
}
