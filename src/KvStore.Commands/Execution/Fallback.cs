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
        var level = CommandLevels.Of(spec, arguments, session, LevelsIn(group, session));
        if (level != ConsistencyLevel.One || !IsOrderedDelete(spec, session))
            return level;
        // Only a replica knows the types of the keys. One of another group hands such a delete back.
        var needsLeader = group == OwnGroup ? FindsOrderedType(spec, arguments, session) : !Skips(group);
        return needsLeader ? ConsistencyLevel.Leader : level;
    }

    /// <summary>Whether a command for the leader may run again if it is unknown whether it has run there.</summary>
    public bool MayRepeat(string group, CommandSpec spec, in RequestArguments arguments, ClientSession session) =>
        CommandLevels.Of(spec, arguments, session, session.Levels) == ConsistencyLevel.One
        && (spec.HasKeys || spec.Name != "swapdb")
        && !(IsOrderedDelete(spec, session) && (group != OwnGroup || FindsOrderedType(spec, arguments, session)));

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
