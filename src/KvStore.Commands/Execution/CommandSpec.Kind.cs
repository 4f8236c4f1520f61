using System.Runtime.CompilerServices;
using KvStore.Commands.Sessions;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution;

/// <content>The <see cref="CallKind"/> of a call, which follows from the flags and sometimes from an option.</content>
public sealed partial class CommandSpec
{
    // Without the options of IsConditional.
    private CallKind _kind;

    /// <summary>The kind of a call outside a transaction. That of EXEC is the strongest.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal CallKind KindOf(in RequestArguments arguments) =>
        IsConditional?.Invoke(arguments) == true ? CallKind.ReadModifyWrite : _kind;

    /// <summary>The kind of a connection's next call. That of EXEC depends on what was queued.</summary>
    internal CallKind KindOf(in RequestArguments arguments, ClientSession session)
    {
        if (Role == TransactionRole.Executes)
            return KindOfTransaction(session);
        // WATCH inside MULTI is an error on any node.
        if (Has(CommandFlags.Watches) && session.Transaction is not null)
            return CallKind.Local;
        return KindOf(arguments);
    }

    private static CallKind KindOfTransaction(ClientSession session)
    {
        // An error on any node.
        if (session.Transaction is not { IsAborted: false } transaction)
            return CallKind.Local;
        // Even one that only reads must run where its watch is.
        var hasRemoteWatch = session.Watch is { RemoteNumber: > 0 };
        return CallKinds.OfTransaction(transaction.MayWrite || hasRemoteWatch, transaction.HasOrderedRead);
    }

    private CallKind FindKind()
    {
        if (ExecutesOthers || Has(CommandFlags.Watches))
            return CallKind.Anything;
        if (Writes)
            return FindKindOfWrite();
        if (!Has(CommandFlags.ReadOnly) || Has(CommandFlags.Admin | CommandFlags.OwnReplica))
            return CallKind.Local;
        return IsOrderedRead ? CallKind.OrderedRead : CallKind.Read;
    }

    private CallKind FindKindOfWrite()
    {
        var mayBeBlind = Has(CommandFlags.Blind) || IsConditional is not null;
        if (HasKeys && !mayBeBlind)
            return CallKind.ReadModifyWrite;
        if (Has(CommandFlags.Leader))
            return CallKind.OrderedWrite;
        return Has(CommandFlags.OwnReplica) ? CallKind.Local : CallKind.BlindWrite;
    }
}
