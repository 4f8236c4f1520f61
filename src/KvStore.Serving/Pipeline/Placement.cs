using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Sharding;
using KvStore.Protocol.Resp;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;

namespace KvStore.Serving.Pipeline;

/// <summary>
/// Finds the slots of a command, and whether it may run on this node. Every path that runs a command asks in the same
/// turn, if <see cref="Groups.IsActive"/>. Used on the store's turn.
/// </summary>
internal sealed class Placement
{
    private readonly Replica _replica;
    private readonly IServerInfo _server;
    private readonly Groups _groups;

    public Placement(Replica replica, DatabaseViews databases, IServerInfo server)
    {
        (_replica, _server, _groups) = (replica, server, replica.Groups);
        Scopes = new(_groups, databases);
        Crossings = new(replica, Scopes);
        Moves = new(_groups, Scopes, server);
    }

    public ScopeFinder Scopes { get; }

    public CrossingWatch Crossings { get; }

    public MoveWaits Moves { get; }

    /// <summary>The scope of a connection's command that satisfies its arity. That of SCAN is its next page.</summary>
    public SlotScope Of(CommandSpec spec, RequestArguments arguments, ClientSession session) =>
        spec.Reach == Reach.Cursor
            ? Scopes.OfRegion(new ScanOrder(_groups, session.Database).PartOf(CursorOf(spec, arguments, session)))
            : Scopes.Of(spec, arguments, session);

    /// <summary>Whether a command may run here now.</summary>
    public bool RunsHere(CommandSpec spec, RequestArguments arguments, ClientSession session)
    {
        var reach = spec.Reach;
        // The command covers all that the group owns, so not while a fence hides keys that the sender sees as moved.
        if (!session.ExpectedRegion.IsEmpty)
            return session.ExpectedRegion == _groups.Served && _groups.Served == _groups.Owned;
        if (reach is Reach.None or Reach.Node or Reach.AllNodes || !_groups.IsRouting)
            return true;
        // A client of Redis Cluster sends these to every group itself.
        if (reach is Reach.Database or Reach.Cursor && IsClusterClient(session)
            && !spec.Has(CommandFlags.Query | CommandFlags.Extension))
        {
            var fenced = _groups.Owned.Without(_groups.Served).Ranges;
            return reach == Reach.Database
                ? fenced.IsEmpty
                : !fenced.Contains(CursorTag.RangeOf(CursorOf(spec, arguments, session)));
        }
        var scope = Of(spec, arguments, session);
        return Serves(scope) && (reach is Reach.EachKey or Reach.Cursor || scope.Slot != SlotScope.Several);
    }

    /// <summary>Whether a connection finds the groups itself, and gets MOVED instead of being forwarded.</summary>
    public bool IsClusterClient(ClientSession session) =>
        _server.IsClusterMode && session is { WantsForwarding: false, Remote: null };

    /// <summary>Whether a client's command needs other nodes, wherever its keys are.</summary>
    public bool NeedsOthers(CommandSpec spec, RequestArguments arguments, ClientSession session) => spec.Reach switch
    {
        Reach.Cursor when IsClusterClient(session) => false,
        Reach.Cursor or Reach.MemberCursor => CursorOf(spec, arguments, session) is var cursor
            && CursorTag.IsTagged(cursor) && !CursorTag.IsFrom(cursor, _replica.Incarnation)
            && _groups.Nodes.Any(node => CursorTag.IsFrom(cursor, node.Replica)),
        Reach.Wait => session.Routes is { HasWritten: true },
        Reach.Session => true,
        Reach.AllNodes => !IsClusterClient(session),
        Reach.Node => !Names(arguments, _replica.Administration.Settings.Name, _replica.Incarnation),
        _ => false,
    };

    /// <summary>Whether KVCLUSTER ON names a node. An incarnation pins one process, as a cursor needs.</summary>
    public static bool Names(RequestArguments arguments, string name, IncarnationId incarnation) =>
        Encoding.UTF8.GetString(arguments[2]) is var given && (given == name || given == $"{incarnation:x16}");

    /// <summary>Whether a command must be refused because it uses several slots at once.</summary>
    public bool IsCrossSlot(CommandSpec spec, SlotScope scope) =>
        scope.Slot == SlotScope.Several && _groups.IsSplit
        && spec.Reach is not (Reach.EachKey or Reach.Database or Reach.Cursor);

    /// <summary>Why a script may not call a command; null if it may.</summary>
    public string? RefusalInScript(CommandSpec spec, RequestArguments arguments, ScriptScope script)
    {
        var scope = Scopes.Of(spec, arguments, script.Session);
        if (scope.IsEmpty || (!script.Slots.IsEmpty && script.Slots.With(scope) is { Slot: not SlotScope.Several } both
            && !both.IsFenced))
            return null;
        if (_groups.IsRouting)
            return Errors.OtherSlotInScript;
        Crossings.OnCall(spec, arguments, script);
        return null;
    }

    /// <summary>The cursor of a scan; 0 if there is none, or it is malformed, which the command reports.</summary>
    public ulong CursorOf(CommandSpec spec, RequestArguments arguments, ClientSession session) => spec.Reach switch
    {
        Reach.Cursor when CursorTag.TryParse(arguments[1], out var cursor) =>
            new ScanOrder(_groups, session.Database).Decode(cursor),
        Reach.MemberCursor when CursorTag.TryParse(arguments[2], out var cursor) => cursor,
        _ => 0,
    };

    private bool Serves(SlotScope scope) => scope.IsEmpty || (scope.Owner == _groups.Name && !scope.IsFenced);
}
