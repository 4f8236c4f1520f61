using KvStore.Commands.Execution;
using KvStore.Core.Replication.Consistency;

namespace KvStore.Serving.Pipeline.Routing;

/// <content>Tells which calls may run twice.</content>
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
}
