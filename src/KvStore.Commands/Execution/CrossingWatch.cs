using KvStore.Commands.Sessions;
using KvStore.Core.Replication;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution;

/// <summary>Notes the commands that work only because one group has all keys.</summary>
internal sealed class CrossingWatch
{
    private readonly ScopeFinder _scopes;
    private readonly ScopeFinder _noting;
    private readonly Reach[] _reaches;
    private string _command = "";

    public CrossingWatch(Replica replica, Reach[] reaches, ScopeFinder scopes)
    {
        (_scopes, _reaches) = (scopes, reaches);
        _noting = new(
            replica.Groups,
            reaches,
            (database, key) => replica.Groups.Crossings.Note(_command, database, key, replica.ElapsedMs));
    }

    /// <summary>Looks at a command of a connection.</summary>
    public void OnCommand(CommandSpec spec, RequestArguments arguments, ClientSession session)
    {
        if (_reaches[spec.Ordinal] is not (Reach.Keys or Reach.Transfer or Reach.Transaction or Reach.Swap)
            || _scopes.Of(spec, arguments, session).Slot != SlotScope.Several)
            return;
        _command = spec.Name;
        _noting.Of(spec, arguments, session);
    }

    /// <summary>Looks at a call that a split cluster would refuse to a script.</summary>
    public void OnCall(CommandSpec spec, RequestArguments arguments, ScriptScope script)
    {
        _command = "eval";
        _noting.Of(spec, arguments, script.Session);
        _noting.OfScript(script.Arguments, script.Database);
    }
}
