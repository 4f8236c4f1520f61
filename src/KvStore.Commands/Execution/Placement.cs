using System.Text;
using KvStore.Commands.Sessions;
using KvStore.Commands.Views;
using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Facets;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution;

/// <summary>How a command finds its data among groups.</summary>
internal enum Reach : byte
{
    /// <summary>It uses no keys, and runs on its client's node.</summary>
    None,

    /// <summary>Its keys must be in one slot.</summary>
    Keys,

    /// <summary>It treats each key separately, so it can be split among groups.</summary>
    EachKey,

    /// <summary>A script, whose KEYS must be in one slot.</summary>
    Script,

    /// <summary>EXEC.</summary>
    Transaction,

    /// <summary>It covers all keys, and every group runs it on its own.</summary>
    Database,

    /// <summary>It covers all keys at once, so one group must own them.</summary>
    Swap,

    /// <summary>SCAN, whose cursor names a range.</summary>
    Cursor,

    /// <summary>KVDATA IMPORT, which takes a storage key.</summary>
    Import,

    /// <summary>HSCAN, SSCAN and ZSCAN: one key, and a cursor.</summary>
    MemberCursor,

    /// <summary>WAIT and WAITAOF, which cover the groups that the connection has written to.</summary>
    Wait,

    /// <summary>SESSION, which covers the groups that the connection has used.</summary>
    Session,

    /// <summary>KVCLUSTER ON, which names its node.</summary>
    Node,

    /// <summary>It is about connections, of which every node has some.</summary>
    AllNodes,
}

/// <summary>
/// Finds the slots of a command, and whether it may run on this node. Every path that runs a command asks in the same
/// turn, if <see cref="Groups.IsActive"/>. Used on the store's turn.
/// </summary>
internal sealed class Placement(CommandTable table, Replica replica, IServerInfo server)
{
    private readonly Groups _groups = replica.Groups;
    private readonly Reach[] _reaches = [.. table.WithSubcommands.Select(Classify)];
    private SlotMap? _map;
    private bool _isSplit;

    /// <summary>True while the keys are on several groups, or are about to be.</summary>
    public bool IsSplit
    {
        get
        {
            if (!ReferenceEquals(_map, _groups.Map))
                (_map, _isSplit) = (_groups.Map, _groups.Map.IsSplit);
            return _isSplit;
        }
    }

    public Reach ReachOf(CommandSpec spec) => _reaches[spec.Ordinal];

    /// <summary>The slots of a command that satisfies its arity.</summary>
    public SlotScope Of(CommandSpec spec, RequestArguments arguments, ClientSession session) => ReachOf(spec) switch
    {
        // WATCH inside MULTI is an error on the client's node.
        Reach.Keys when spec.Has(CommandFlags.Watches) && session.Transaction is not null => default,
        Reach.Keys or Reach.MemberCursor => OfKeys(spec.KeysIn(arguments), arguments),
        // A key without its value is a syntax error on any node.
        Reach.EachKey when (arguments.Count - 1) % spec.Keys.Step == 0 => OfKeys(spec.KeysIn(arguments), arguments),
        // While one group has all keys, a script need not declare them.
        Reach.Script => IsSplit ? OfScript(arguments) : SlotScope.All,
        Reach.Transaction => OfTransaction(session),
        Reach.Database or Reach.Swap => SlotScope.All,
        Reach.Cursor => new(RangeSet.Of(CursorTag.RangeOf(CursorOf(spec, arguments))), SlotScope.Several),
        Reach.Import when arguments.Count > 3 => SlotScope.Of(Slot.Of(arguments[2])),
        _ => default,
    };

    /// <summary>Whether a command may run here now.</summary>
    public bool RunsHere(CommandSpec spec, RequestArguments arguments, ClientSession session)
    {
        var reach = ReachOf(spec);
        // The command covers all that the group owns, so not while a fence hides ranges that the sender sees as moved.
        if (reach == Reach.Database && !session.ExpectedRanges.IsEmpty)
            return session.ExpectedRanges == _groups.Served && _groups.Served == _groups.Owned;
        if (reach is Reach.None or Reach.Node or Reach.AllNodes || !_groups.IsRouting)
            return true;
        var scope = Of(spec, arguments, session);
        // A client of Redis Cluster sends these to every group itself.
        if (reach is Reach.Database or Reach.Cursor && IsClusterClient(session))
            return Serves(scope.Ranges.Within(_groups.Owned));
        return reach is Reach.EachKey or Reach.Cursor ? Serves(scope.Ranges) : MayUse(scope);
    }

    /// <summary>Whether a connection finds the groups itself, and gets MOVED instead of being forwarded.</summary>
    public bool IsClusterClient(ClientSession session) =>
        server.IsClusterMode && session is { WantsForwarding: false, Remote: null };

    /// <summary>Whether a client's command needs other nodes, wherever its keys are.</summary>
    public bool NeedsOthers(CommandSpec spec, RequestArguments arguments, ClientSession session) => ReachOf(spec) switch
    {
        Reach.Cursor when IsClusterClient(session) => false,
        Reach.Cursor or Reach.MemberCursor => CursorOf(spec, arguments) is var cursor
            && CursorTag.IsTagged(cursor) && !CursorTag.IsFrom(cursor, replica.Incarnation)
            && _groups.Nodes.Any(node => CursorTag.IsFrom(cursor, node.Replica)),
        Reach.Wait => session.Routes is { HasWritten: true },
        Reach.Session => true,
        Reach.AllNodes => !IsClusterClient(session),
        Reach.Node => !Names(arguments, replica.Administration.Settings.Name, replica.Incarnation),
        _ => false,
    };

    /// <summary>Whether KVCLUSTER ON names a node. An incarnation pins one process, as a cursor needs.</summary>
    public static bool Names(RequestArguments arguments, string name, IncarnationId incarnation) =>
        Encoding.UTF8.GetString(arguments[2]) is var given && (given == name || given == $"{incarnation:x16}");

    /// <summary>Whether an atomic command or transaction may use these slots here now.</summary>
    public bool MayUse(SlotScope scope) =>
        !_groups.IsRouting || (scope.Slot != SlotScope.Several && Serves(scope.Ranges));

    /// <summary>Whether a command must be refused because it uses several slots at once.</summary>
    public bool IsCrossSlot(CommandSpec spec, SlotScope scope) =>
        scope.Slot == SlotScope.Several && IsSplit
        && ReachOf(spec) is not (Reach.EachKey or Reach.Database or Reach.Cursor);

    public bool Serves(RangeSet ranges) => ranges.Without(_groups.Served).IsEmpty;

    /// <summary>Why a script that has declared these slots may not call a command; null if it may.</summary>
    public string? RefusalInScript(CommandSpec spec, RequestArguments arguments, ScriptScope script)
    {
        var scope = _groups.IsRouting ? Of(spec, arguments, script.Session) : default;
        return scope.IsEmpty || scope == script.Slots ? null : Errors.OtherSlotInScript;
    }

    public static SlotScope OfScript(RequestArguments arguments) =>
        OfKeys(new(KeyPositions.NoKey, KeyPositions.Counted(arguments, index: 2), arguments.Count), arguments);

    /// <summary>The cursor of a scan; 0 if there is none, or it is malformed, which the command reports.</summary>
    public ulong CursorOf(CommandSpec spec, RequestArguments arguments) =>
        ReachOf(spec) is (Reach.Cursor or Reach.MemberCursor) and var reach
        && CursorTag.TryParse(arguments[reach == Reach.Cursor ? 1 : 2], out var cursor)
            ? cursor
            : 0;

    private SlotScope OfTransaction(ClientSession session)
    {
        // EXEC itself reports a transaction that is missing or aborted.
        if (session.Transaction is not { IsAborted: false } transaction)
            return default;
        var scope = session.Watch?.RemoteSlots ?? default;
        foreach (var name in session.Watch?.Keys ?? [])
            scope = scope.With(SlotScope.Of(Slot.Of(name)));
        foreach (ref readonly var command in transaction.Commands)
            scope = scope.With(Of((CommandSpec)command.Command, transaction.ArgumentsOf(command), session));
        return scope;
    }

    private static SlotScope OfKeys(CommandKeys keys, RequestArguments arguments)
    {
        var scope = default(SlotScope);
        foreach (var i in keys)
            scope = scope.With(SlotScope.Of(Slot.OfKey(arguments[i])));
        return scope;
    }

    private static Reach Classify(CommandSpec spec) => spec.Name switch
    {
        "mget" or "mset" or "del" or "unlink" or "exists" or "touch" => Reach.EachKey,
        "dbsize" or "keys" or "randomkey" or "flushdb" or "flushall" => Reach.Database,
        "swapdb" => Reach.Swap,
        "scan" => Reach.Cursor,
        "hscan" or "sscan" or "zscan" => Reach.MemberCursor,
        "wait" or "waitaof" => Reach.Wait,
        "session" => Reach.Session,
        "exec" => Reach.Transaction,
        "eval" or "eval_ro" or "evalsha" or "evalsha_ro" => Reach.Script,
        "kvcluster|on" => Reach.Node,
        "client|list" or "client|kill" or "client|unblock" => Reach.AllNodes,
        "kvdata|import" => Reach.Import,
        _ => spec.HasKeys && !spec.Has(CommandFlags.PubSub | CommandFlags.OwnReplica) ? Reach.Keys : Reach.None,
    };
}
