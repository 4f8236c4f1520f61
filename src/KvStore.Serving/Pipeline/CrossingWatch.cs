using System.Runtime.InteropServices;
using KvStore.Commands.Execution;
using KvStore.Core.Replication;
using KvStore.Protocol.Resp;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Pipeline;

/// <summary>Notes the commands that work only because one group has all keys.</summary>
internal sealed class CrossingWatch
{
    /// <summary>A script's first arguments are compared with the keys of each of its calls.</summary>
    private const int MaxComparedArguments = 4;

    /// <summary>Watching costs a job queue's script a tenth of its time, so a busy script is only sampled.</summary>
    private const int WatchedRunsPerSecond = 32;

    private readonly Dictionary<object, int> _runsInSecond = new(ReferenceEqualityComparer.Instance);
    private readonly Replica _replica;
    private readonly ScopeFinder _scopes;
    private readonly ScopeFinder _noting;
    private string _command = "";
    private long _second;

    public CrossingWatch(Replica replica, ScopeFinder scopes)
    {
        (_replica, _scopes) = (replica, scopes);
        _noting = scopes.Reporting(
            (database, key) => replica.Groups.Crossings.Note(_command, database, key, replica.ElapsedMs));
    }

    /// <summary>Looks at a command of a connection.</summary>
    public void OnCommand(CommandSpec spec, RequestArguments arguments, ClientSession session)
    {
        if (spec.Reach is not (Reach.Keys or Reach.Transfer or Reach.Transaction or Reach.Swap)
            || _scopes.Of(spec, arguments, session).Slot != SlotScope.Several)
            return;
        _command = spec.Name;
        _noting.Of(spec, arguments, session);
    }

    /// <summary>Counts a run of a script or function, and says whether its calls should be watched.</summary>
    public bool Samples(object script)
    {
        if (_replica.ElapsedMs / 1000 is var second && second != _second)
        {
            _second = second;
            _runsInSecond.Clear();
        }
        return ++CollectionsMarshal.GetValueRefOrAddDefault(_runsInSecond, script, out _) <= WatchedRunsPerSecond;
    }

    /// <summary>Looks at a call that a split cluster would refuse to a script.</summary>
    public void OnCall(CommandSpec spec, RequestArguments arguments, ScriptScope script)
    {
        _command = "eval";
        _noting.Of(spec, arguments, script.Session);
        if (!script.HasCrossed)
            _noting.OfScript(script.Arguments, script.Database);
        script.HasCrossed = true;
        if (script.Arguments.Count > 3 && script.Arguments[2].SequenceEqual("0"u8))
            NoteFirstWords(spec, arguments, script);
    }

    // A script without KEYS may get "jobs" and "jobs$inflight", and use the first only after a crash.
    private void NoteFirstWords(CommandSpec spec, RequestArguments arguments, ScriptScope script)
    {
        foreach (var key in spec.KeysIn(arguments))
        {
            for (var i = 3; i < Math.Min(script.Arguments.Count, 3 + MaxComparedArguments); i++)
            {
                _replica.Groups.Crossings.NoteFirstWord(
                    _command, script.Session.Database, arguments[key], script.Arguments[i], _replica.ElapsedMs);
            }
        }
    }
}
