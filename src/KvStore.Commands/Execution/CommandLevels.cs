using System.Runtime.CompilerServices;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Consistency;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution;

/// <summary>The consistency level at which a command runs.</summary>
internal static class CommandLevels
{
    /// <summary>The level of a connection's command. An EXEC that only reads runs where its watch is.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ConsistencyLevel Of(
        CommandSpec spec, in RequestArguments arguments, ClientSession session, ConsistencyLevels levels) =>
        Of(spec, arguments, levels) is var level && level >= ConsistencyLevel.Leader
        && spec.Role != TransactionRole.Queued && !NeedsLeader(spec, session, levels)
            ? ConsistencyLevel.One
            : level;

    /// <summary>The level of a command on a connection with the given levels.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ConsistencyLevel Of(CommandSpec spec, in RequestArguments arguments, ConsistencyLevels levels) =>
        spec.ExecutesOthers ? levels.Strongest
            : spec.Writes ? OfWrite(spec, arguments, levels)
            : spec.Has(CommandFlags.ReadOnly) && !spec.Has(CommandFlags.Admin | CommandFlags.OwnReplica)
                ? levels.OfReads(spec.IsOrderedRead)
            : spec.Has(CommandFlags.Watches) ? levels.Strongest
            : ConsistencyLevel.One;

    /// <summary>Why a connection's levels do not allow a command; null if they do.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static string? RefusalOf(CommandSpec spec, in RequestArguments arguments, ConsistencyLevels levels) =>
        spec.Has(CommandFlags.OnlyLinearizable) && Of(spec, arguments, levels) <= ConsistencyLevel.Leader
            ? Errors.OnlyLinearizable(spec)
            : null;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ConsistencyLevel OfWrite(
        CommandSpec spec, in RequestArguments arguments, ConsistencyLevels levels) =>
        IsReadModifyWrite(spec, arguments) ? levels.OfConditionals
            : !spec.Has(CommandFlags.Leader | CommandFlags.OwnReplica) ? levels.Write
            : spec.Has(CommandFlags.Leader) ? levels.OfOrderedWrites
            : ConsistencyLevel.One;

    // WATCH inside MULTI, and EXEC outside, are errors on any node.
    private static bool NeedsLeader(CommandSpec spec, ClientSession session, ConsistencyLevels levels) =>
        spec.Has(CommandFlags.Watches)
            ? session.Transaction is null
            : session.Transaction is { IsAborted: false } transaction
                && (transaction.MayWrite || session.Watch is { RemoteNumber: > 0 }
                    || levels.OfReads(transaction.HasOrderedRead) == ConsistencyLevel.Leader
                    || levels.Strongest > ConsistencyLevel.Leader);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool IsReadModifyWrite(CommandSpec spec, in RequestArguments arguments) =>
        spec.IsConditional?.Invoke(arguments)
            ?? (!spec.Has(CommandFlags.Blind) && (spec.Keys.First > 0 || spec.MovableKeys is not null));
}
