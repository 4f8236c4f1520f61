using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Protocol.Resp;

namespace KvStore.Serving.Sessions;

/// <summary>Finds the <see cref="CallKind"/> of a connection's next call.</summary>
internal static class SessionCalls
{
    /// <summary>That of EXEC depends on what was queued.</summary>
    public static CallKind KindOf(this CommandSpec spec, in RequestArguments arguments, ClientSession session)
    {
        if (spec.Role == TransactionRole.Executes)
            return KindOfTransaction(session);
        // WATCH inside MULTI is an error on any node.
        if (spec.Has(CommandFlags.Watches) && session.Transaction is not null)
            return CallKind.Local;
        return spec.KindOf(arguments);
    }

    private static CallKind KindOfTransaction(ClientSession session)
    {
        // An error on any node.
        if (session.Transaction is not { IsAborted: false } transaction)
            return CallKind.Local;
        if (transaction.ChangesCatalog)
            return CallKind.CatalogChange;
        // Even one that only reads must run where its watch is.
        var hasRemoteWatch = session.Watch is { RemoteNumber: > 0 };
        return CallKinds.OfTransaction(transaction.MayWrite || hasRemoteWatch, transaction.HasOrderedRead);
    }
}
