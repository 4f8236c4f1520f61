using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Sharding;
using KvStore.Core.Slots;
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

    private RangeSet FencedRanges => _groups.Owned.Without(_groups.Served).Ranges;

    /// <summary>The scope of a connection's command that satisfies its arity. That of SCAN is its next page.</summary>
    public SlotScope Of(CommandSpec spec, RequestArguments arguments, ClientSession session) =>
        spec.Reach == Reach.Cursor
            ? Scopes.OfRegion(new ScanOrder(_groups, session.Database).PartOf(CursorOf(spec, arguments, session)))
            : Scopes.Of(spec, arguments, session);

    /// <summary>Whether a command may run here now.</summary>
    public bool RunsHere(CommandSpec spec, RequestArguments arguments, ClientSession session)
    {
        // The command covers all that the group owns, so not while a fence hides keys that the sender sees as moved.
        if (!session.ExpectedRegion.IsEmpty)
            return session.ExpectedRegion == _groups.Served && _groups.Served == _groups.Owned;
        if (!_groups.IsRouting)
            return true;
        return spec.Reach switch
        {
            Reach.None or Reach.Node or Reach.AllNodes => true,
            Reach.Database when IsSentToEachGroup(spec, session) => FencedRanges.IsEmpty,
            Reach.Cursor when IsSentToEachGroup(spec, session) =>
                !FencedRanges.Contains(CursorTag.RangeOf(CursorOf(spec, arguments, session))),
            Reach.EachKey or Reach.Cursor => Serves(Of(spec, arguments, session)),
            _ => ServesTogether(Of(spec, arguments, session)),
        };
    }

    /// <summary>Whether a connection finds the groups itself, and gets MOVED instead of being forwarded.</summary>
    public bool IsClusterClient(ClientSession session) =>
        _server.IsClusterMode && session is { WantsForwarding: false, Remote: null };

    /// <summary>Whether a client's command needs other nodes, wherever its keys are.</summary>
    public bool NeedsOthers(CommandSpec spec, RequestArguments arguments, ClientSession session) => spec.Reach switch
    {
        Reach.Cursor when IsClusterClient(session) => false,
        Reach.Cursor or Reach.MemberCursor => IsFromOtherNode(CursorOf(spec, arguments, session)),
        Reach.Wait => session.Routes is { HasWritten: true },
        Reach.Session => true,
        Reach.AllNodes => !IsClusterClient(session),
        Reach.Node => !Names(arguments, _replica.Administration.Settings.Name, _replica.Incarnation),
        _ => false,
    };

    /// <summary>Whether KVCLUSTER ON names a node. An incarnation pins one process, as a cursor needs.</summary>
    public static bool Names(RequestArguments arguments, string name, IncarnationId incarnation)
    {
        var given = Encoding.UTF8.GetString(arguments[2]);
        return given == name || given == $"{incarnation:x16}";
    }

    /// <summary>Whether a command must be refused because it uses several slots at once.</summary>
    public bool IsCrossSlot(CommandSpec spec, SlotScope scope)
    {
        if (scope.Slot != SlotScope.Several || !_groups.IsSplit)
            return false;
        // These are split among the groups.
        return spec.Reach is not (Reach.EachKey or Reach.Database or Reach.Cursor);
    }

    /// <summary>Why a script may not call a command; null if it may.</summary>
    public string? RefusalInScript(CommandSpec spec, RequestArguments arguments, ScriptScope script)
    {
        if ((!_groups.IsRouting && !script.IsWatched) || spec.Reach == Reach.Catalog)
            return null;
        var scope = Scopes.Of(spec, arguments, script.Session);
        if (scope.IsEmpty)
            return null;
        var declared = script.Slots ??= Scopes.OfScript(script.Arguments, script.Database);
        if (!declared.IsEmpty && declared.With(scope) is { Slot: not SlotScope.Several, IsFenced: false })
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

    // A client of Redis Cluster sends a command on all keys to every group itself.
    private bool IsSentToEachGroup(CommandSpec spec, ClientSession session) =>
        IsClusterClient(session) && !spec.Has(CommandFlags.Query | CommandFlags.Extension);

    private bool IsFromOtherNode(ulong cursor)
    {
        if (!CursorTag.IsTagged(cursor))
            return false;
        if (CursorTag.IsFrom(cursor, _replica.Incarnation))
            return false;
        return _groups.Nodes.Any(node => CursorTag.IsFrom(cursor, node.Replica));
    }

    private bool Serves(SlotScope scope)
    {
        if (scope.IsEmpty)
            return true;
        return scope.Owner == _groups.Name && !scope.IsFenced;
    }

    private bool ServesTogether(SlotScope scope) => Serves(scope) && scope.Slot != SlotScope.Several;
}
