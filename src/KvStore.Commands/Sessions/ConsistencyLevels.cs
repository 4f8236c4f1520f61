using KvStore.Core.Replication.Consistency;

namespace KvStore.Commands.Sessions;

/// <summary>How many voters stand behind the commands of a connection.</summary>
/// <param name="Read">Behind what it reads.</param>
/// <param name="Write">Behind what it writes.</param>
/// <param name="Conditional">Behind writes that depend on what they find, such as INCR, where that is more than
/// <paramref name="Write"/>.</param>
public readonly record struct ConsistencyLevels(
    ConsistencyLevel Read, ConsistencyLevel Write, ConsistencyLevel Conditional = ConsistencyLevel.One)
{
    /// <summary><c>kv.consistency.local</c>: the commands at level one that do not prefer the leader.</summary>
    public LocalCommands Local { get; init; }

    /// <summary>These levels, raised to leader. They apply while the leader answers.</summary>
    internal ConsistencyLevels Preferred
    {
        get
        {
            if (Local == LocalCommands.All || OfConditionals == ConsistencyLevel.One)
                return this;
            var writesAtLeader = this with { Write = Stronger(Write, ConsistencyLevel.Leader) };
            if (Local == LocalCommands.Reads)
                return writesAtLeader;
            return writesAtLeader with { Read = Stronger(Read, ConsistencyLevel.Leader) };
        }
    }

    /// <summary>These levels, with one in place of leader.</summary>
    internal ConsistencyLevels WithoutLeader =>
        this with { Read = Lowered(Read), Write = Lowered(Write), Conditional = Lowered(Conditional) };

    /// <summary>The level of a write that depends on what it finds.</summary>
    internal ConsistencyLevel OfConditionals => Conditional > Write ? Conditional : Write;

    /// <summary>The level of a blind write to a set, sorted set, list or stream, which the leader orders.</summary>
    internal ConsistencyLevel OfOrderedWrites =>
        Write == ConsistencyLevel.One && Conditional != ConsistencyLevel.One ? ConsistencyLevel.Leader : Write;

    /// <summary>The level of a transaction or a script, which may do anything.</summary>
    internal ConsistencyLevel Strongest => Read > OfConditionals ? Read : OfConditionals;

    // It sees the leader's writes, unless writes avoid the leader.
    private ConsistencyLevel OfOrderedReads =>
        Read == ConsistencyLevel.One && OfConditionals != ConsistencyLevel.One ? ConsistencyLevel.Leader : Read;

    /// <summary>The level that includes both. Level all is the strongest, although it is not the last.</summary>
    public static ConsistencyLevel Stronger(ConsistencyLevel one, ConsistencyLevel other)
    {
        if (one == ConsistencyLevel.All || other == ConsistencyLevel.All)
            return ConsistencyLevel.All;
        return one > other ? one : other;
    }

    /// <summary>The level of a call.</summary>
    internal ConsistencyLevel Of(CallKind kind) => kind switch
    {
        CallKind.Local => ConsistencyLevel.One,
        // Above level leader, a transaction is one round, whatever it does.
        CallKind.Reads or CallKind.OrderedReads when Strongest > ConsistencyLevel.Leader => Strongest,
        CallKind.Read or CallKind.Reads => Read,
        CallKind.OrderedRead or CallKind.OrderedReads => OfOrderedReads,
        CallKind.BlindWrite => Write,
        CallKind.OrderedWrite => OfOrderedWrites,
        CallKind.ReadModifyWrite => OfConditionals,
        _ => Strongest,
    };

    private static ConsistencyLevel Lowered(ConsistencyLevel level) =>
        level == ConsistencyLevel.Leader ? ConsistencyLevel.One : level;
}

/// <summary>The levels that a client has asked for; null where it leaves one to its user, or to the node.</summary>
internal readonly record struct ChosenLevels(NamedLevel? Read, NamedLevel? Write, ConsistencyLevel? Conditional)
{
    /// <summary>Set by READONLY. Unlike a level, it cannot lower a guarantee.</summary>
    public bool ReadsLocally { get; init; }

    /// <summary>Takes one level for the commands for which none is chosen.</summary>
    public ChosenLevels Or(NamedLevel level) =>
        this with { Read = Read ?? level, Write = Write ?? level, Conditional = Conditional ?? ConsistencyLevel.One };

    public ConsistencyLevels Over(ConsistencyLevels defaults) =>
        new(Read?.Level ?? defaults.Read, Write?.Level ?? defaults.Write, ConditionalOver(defaults.Conditional))
        {
            Local = LocalOver(defaults.Local),
        };

    private LocalCommands LocalOver(LocalCommands ofNode)
    {
        if (Write == NamedLevel.One)
            return LocalCommands.All;
        if (ofNode != LocalCommands.Off)
            return ofNode;
        if (Read == NamedLevel.One || ReadsLocally)
            return LocalCommands.Reads;
        return LocalCommands.Off;
    }

    // A client that chooses its write level chooses it for all writes, so the default of leader does not raise it.
    private ConsistencyLevel ConditionalOver(ConsistencyLevel ofNode)
    {
        var isReplaced = Write is not null && ofNode == ConsistencyLevel.Leader;
        var level = Conditional ?? (isReplaced ? ConsistencyLevel.One : ofNode);
        return Write == NamedLevel.Default ? ConsistencyLevels.Stronger(level, ConsistencyLevel.Leader) : level;
    }
}
