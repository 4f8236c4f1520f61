using KvStore.Commands.Sessions;
using KvStore.Commands.Views;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution;

/// <summary>
/// Commands at level one run at level leader, so that a healthy group behaves like one Redis. They fall back to a
/// replica while this node skips the group's leader, because that does not answer. Used on the store's turn.
/// </summary>
internal sealed class Fallback(CommandViews views)
{
    /// <summary>The groups whose leader this node does not wait for. Their barriers decide that.</summary>
    public HashSet<string> Skipped { get; } = new(StringComparer.Ordinal);

    private string OwnGroup => views.Replica.Groups.Name;

    public bool Skips(string group) => Skipped.Count > 0 && Skipped.Contains(group);

    /// <summary>The levels of a connection's commands in a group now.</summary>
    public ConsistencyLevels LevelsIn(string group, ClientSession session) =>
        Skips(group) ? session.Levels : session.PreferredLevels;

    /// <summary>The level of a command in a group now.</summary>
    public ConsistencyLevel LevelIn(
        string group, CommandSpec spec, in RequestArguments arguments, ClientSession session)
    {
        var level = PreferredLevel(group, spec, arguments, session);
        // Only a replica knows the types of its keys, and the state of its indexes.
        return level == ConsistencyLevel.One && (group == OwnGroup
            ? IsOrderedDelete(spec, session) && FindsOrderedType(spec, arguments, session)
            : session.WasHandedBack && !Skips(group) && spec.Has(CommandFlags.ReadOnly | CommandFlags.Write))
            ? ConsistencyLevel.Leader
            : level;
    }

    /// <summary>
    /// Whether a command that is sent to the leader now only prefers it, and may run again if its outcome is unknown.
    /// </summary>
    public bool MayRepeat(string group, CommandSpec spec, in RequestArguments arguments, ClientSession session) =>
        CommandLevels.Of(spec, arguments, session, session.Levels) == ConsistencyLevel.One
        && PreferredLevel(group, spec, arguments, session) == ConsistencyLevel.Leader
        && spec.Reach != Reach.Swap
        && !(IsOrderedDelete(spec, session) && (group != OwnGroup || FindsOrderedType(spec, arguments, session)));

    // An operator's command, such as an import, is meant for the node that gets it.
    private ConsistencyLevel PreferredLevel(
        string group, CommandSpec spec, in RequestArguments arguments, ClientSession session) =>
        CommandLevels.Of(
            spec, arguments, session, spec.Has(CommandFlags.Admin) ? session.Levels : LevelsIn(group, session));

    private static bool IsOrderedDelete(CommandSpec spec, ClientSession session) =>
        spec.IsDelete && session.Levels.OfOrderedWrites == ConsistencyLevel.Leader;

    private bool FindsOrderedType(CommandSpec spec, in RequestArguments arguments, ClientSession session)
    {
        foreach (var i in spec.KeysIn(arguments))
        {
            var type = views.Databases[session.Database].TypeOf(arguments[i]);
            if (type != KeyType.Hash && type.IsCollection())
                return true;
        }

        return false;
    }
}
