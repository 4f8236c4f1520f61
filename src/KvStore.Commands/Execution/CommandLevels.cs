using System.Runtime.CompilerServices;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Consistency;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution;

/// <summary>The consistency level at which a command runs, and the commands that each level supports.</summary>
internal static class CommandLevels
{
    /// <summary>The level of a connection's command. An EXEC that only reads runs where its watch is.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ConsistencyLevel Of(CommandSpec spec, RequestArguments arguments, ClientSession session) =>
        Of(spec, arguments, session.Levels) is var level
        && level == ConsistencyLevel.Leader && spec.Role != TransactionRole.Queued && !NeedsLeader(spec, session)
            ? ConsistencyLevel.One
            : level;

    /// <summary>The level of a command on a connection with the given levels.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ConsistencyLevel Of(CommandSpec spec, RequestArguments arguments, ConsistencyLevels levels) =>
        spec.ExecutesOthers ? levels.Strongest
            : spec.Writes ? OfWrite(spec, arguments, levels)
            : spec.Has(CommandFlags.ReadOnly) && !spec.Has(CommandFlags.Admin | CommandFlags.OwnReplica) ? levels.Read
            : spec.Has(CommandFlags.Watches) && levels.Strongest == ConsistencyLevel.Leader ? ConsistencyLevel.Leader
            : ConsistencyLevel.One;

    /// <summary>Why a level does not support a command; null if it does.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static string? RefusalAt(ConsistencyLevel level, CommandSpec spec, RequestArguments arguments) =>
        level <= ConsistencyLevel.Leader && !spec.Has(CommandFlags.OnlyLinearizable)
            ? null
            : FindRefusal(level, spec, arguments);

    /// <summary>Whether a ballot can cover a command. One without keys would need a ballot on all of them.</summary>
    public static bool IsLinearizable(CommandSpec spec) =>
        spec.Has(CommandFlags.Quorum | CommandFlags.Linearizable) && spec.Keys.First > 0;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ConsistencyLevel OfWrite(CommandSpec spec, RequestArguments arguments, ConsistencyLevels levels) =>
        IsReadModifyWrite(spec, arguments) ? levels.OfConditionals
            : spec.Has(CommandFlags.Leader) ? levels.OfOrderedWrites
            : levels.Write;

    // WATCH inside MULTI, and EXEC outside, are errors on any node.
    private static bool NeedsLeader(CommandSpec spec, ClientSession session) => spec.Has(CommandFlags.Watches)
        ? session.Transaction is null
        : session.Transaction is { IsAborted: false } transaction
            && (transaction.MayWrite || session.Watch is { RemoteNumber: > 0 }
                || session.Levels.Read == ConsistencyLevel.Leader);

    private static string? FindRefusal(ConsistencyLevel level, CommandSpec spec, RequestArguments arguments)
    {
        if (level <= ConsistencyLevel.Leader)
            return Errors.OnlyLinearizable(spec);
        if (level != ConsistencyLevel.Linearizable)
        {
            return spec.Has(CommandFlags.Quorum) && !(spec.Writes && IsReadModifyWrite(spec, arguments))
                ? null
                : Errors.NotAtThisLevel(spec);
        }
        // A transaction or a script is judged by the commands in it.
        if (spec.FindsKey is not null)
            return null;
        if (!IsLinearizable(spec))
            return Errors.NotAtThisLevel(spec);
        var entries = spec.Keys.Count(arguments.Count) + spec.MembersIn(arguments).Count(arguments.Count);
        return entries > QuorumRound.MaxKeys ? Errors.TooManyKeysForVoters(spec) : null;
    }

    // The writes that level quorum supports are exactly the blind ones.
    private static bool IsReadModifyWrite(CommandSpec spec, RequestArguments arguments) =>
        spec.IsConditional?.Invoke(arguments)
            ?? (!spec.Has(CommandFlags.Quorum) && (spec.Keys.First > 0 || spec.MovableKeys is not null));
}
