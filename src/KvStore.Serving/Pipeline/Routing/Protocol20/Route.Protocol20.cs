using KvStore.Commands.Execution;
using KvStore.Core.Replication.Consistency;

namespace KvStore.Serving.Pipeline.Routing;

/// <content>Tells which calls may run twice, and where the catalog is changed.</content>
internal readonly partial record struct Route
{
    /// <summary>Whether a call only prefers the leader, and so may run again if its outcome there is unknown.</summary>
    public static bool MayRepeat<T>(T call)
        where T : IRouteFacts
    {
        var kind = call.Kind;
        if (call.Promised.Of(kind) != ConsistencyLevel.One || LevelsNow(call).Of(kind) != ConsistencyLevel.Leader)
            return false;
        // A second SWAPDB would undo the first.
        if (call.Spec.Reach == Reach.Swap)
            return false;
        return call.IsOwnGroup ? !DeletesOrderedType(call) : !IsOrderedDelete(call);
    }

    // At protocol 20 a change of the catalog runs on its client's node, or with its transaction.
    private static ConsistencyLevel CatalogLevelWithoutTerms<T>(T call)
        where T : IRouteFacts => call.Spec.ExecutesOthers ? ConsistencyLevel.Leader : ConsistencyLevel.One;
}
