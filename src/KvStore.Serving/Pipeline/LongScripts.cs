using KvStore.Commands.Views.Settings;
using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Protocol.Resp;

namespace KvStore.Serving.Pipeline;

/// <summary>The node around a long script. Called on the store's turn.</summary>
public interface ILongScriptHost
{
    /// <summary>Tells all nodes of this node's script. From the first call to its end, clients get BUSY.</summary>
    void Announce(LongScript script);

    /// <summary>Answers the clients that are waiting, from within the script.</summary>
    void ServeClients();
}

/// <summary>
/// The scripts, here and on other nodes, that have run for longer than <c>busy-reply-threshold</c>. Used on the
/// store's turn.
/// </summary>
public sealed class LongScripts(Replica replica)
{
    private const long AnnounceEveryMs = 100;

    /// <summary>A node that has been silent about its script for this long may have died.</summary>
    private const long ForgetAfterMs = 1000;

    // FUNCTION STATS shows as much of a call as the slow log does.
    private const int MaxWords = 32;
    private const int MaxWordBytes = 128;

    // At most one for each node.
    private readonly Dictionary<IncarnationId, Heard> _elsewhere = [];
    private long _runs;
    private long _announcedAtMs;

    // Written by any thread.
    private volatile KillScript? _kill;

    /// <summary>Null for a store without a node.</summary>
    public ILongScriptHost? Host { get; set; }

    /// <summary><c>busy-reply-threshold</c>; 0 for never.</summary>
    public long ThresholdMs { get; set; }

    /// <summary>The long script that this node is in; null if there is none.</summary>
    internal LongScript? Own { get; private set; }

    /// <summary>The script for which this node answers BUSY: its own, or its leader's.</summary>
    internal LongScript? Blocking => Own ?? (_elsewhere.Count == 0 ? null : OfLeader());

    internal IEnumerable<Setting> Settings => ((string[])["busy-reply-threshold", "lua-time-limit"]).Select(name =>
        Setting.Number(name, 0, long.MaxValue, () => ThresholdMs, v => ThresholdMs = v).Shared("busy-reply-threshold"));

    /// <summary>Notes another node's script.</summary>
    /// <param name="script">Its message.</param>
    /// <param name="send">Sends to that node.</param>
    public void Receive(LongScript script, Action<KillScript> send)
    {
        ArgumentNullException.ThrowIfNull(script);
        _elsewhere.Remove(script.Sender, out var known);
        if (script.HasEnded)
            return;
        _elsewhere[script.Sender] = new(script, replica.ElapsedMs, send);
        if (known is { IsKilled: true } && known.Script.Run == script.Run)
            Kill(script);
    }

    /// <summary>Has this node's script end, if it is the one that is named. May be called from any thread.</summary>
    public void Receive(KillScript kill) => _kill = kill;

    internal static string BusyError(LongScript script) => script.IsFunction
        ? "BUSY Redis is busy running a script. You can only call FUNCTION KILL."
        : "BUSY Redis is busy running a script. You can only call SCRIPT KILL.";

    /// <summary>The script that KILL and STATS are about: the blocking one, or else any of their kind.</summary>
    internal LongScript? Find(bool isFunction) =>
        Blocking ?? _elsewhere.Values.FirstOrDefault(heard => heard.Script.IsFunction == isFunction)?.Script;

    /// <summary>Ends a script that <see cref="Find"/> has returned.</summary>
    internal void Kill(LongScript script)
    {
        var kill = new KillScript(script.Sender, script.Run);
        if (_elsewhere.TryGetValue(script.Sender, out var heard))
        {
            heard.IsKilled = true;
            heard.Send(kill);
        }
        else
        {
            Receive(kill);
        }
    }

    /// <inheritdoc cref="Views.IScriptCaller.ServeOthers"/>
    internal bool ServeOthers(ScriptScope scope, long elapsedMs)
    {
        var isDue = Own is null || elapsedMs - _announcedAtMs >= AnnounceEveryMs;
        Own ??= new(replica.Incarnation, ++_runs, HasEnded: false, 0, scope.IsFunction ? Words(scope.Arguments) : []);
        Own = Own with { ElapsedMs = elapsedMs };
        if (isDue)
        {
            _announcedAtMs = elapsedMs;
            Host?.Announce(Own);
        }
        Host?.ServeClients();
        return _kill is not { } kill || kill.Receiver != Own.Sender || kill.Run != Own.Run;
    }

    /// <summary>Call it after every script and before its reply, so that its client finds no node busy.</summary>
    internal void End()
    {
        if (Own is not { } script)
            return;
        Own = null;
        Host?.Announce(script with { HasEnded = true });
    }

    private static byte[][] Words(RequestArguments call) =>
    [
        .. Enumerable.Range(0, Math.Min(call.Count, MaxWords))
            .Select(i => call[i][..Math.Min(call[i].Length, MaxWordBytes)].ToArray()),
    ];

    private LongScript? OfLeader()
    {
        foreach (var (node, heard) in _elsewhere)
        {
            if (replica.ElapsedMs - heard.AtMs > ForgetAfterMs)
                _elsewhere.Remove(node);
        }
        return replica.Leadership.Followed is { } leader ? _elsewhere.GetValueOrDefault(leader)?.Script : null;
    }

    private sealed record Heard(LongScript Script, long AtMs, Action<KillScript> Send)
    {
        public bool IsKilled { get; set; }
    }
}
