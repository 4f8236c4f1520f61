using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Commands.Views;

namespace KvStore.Commands.Routing;

/// <summary>Cluster mode's answer to a command for another group: <c>MOVED slot host:port</c>.</summary>
internal static class Redirection
{
    /// <summary>
    /// Answers the current command, or returns false if it must be routed as usual: when it spans groups, or its group
    /// has no node to name.
    /// </summary>
    public static bool TryAnswer(SlotScope scope, ref CommandContext context)
    {
        var (groups, executor) = (context.Replica.Groups, context.Executor);
        // Clients of Redis Cluster route only by keys. An import comes from kv.
        var reach = executor.Placement.ReachOf(context.Spec);
        if (reach is not (Reach.Keys or Reach.MemberCursor or Reach.EachKey or Reach.Script or Reach.Transaction)
            || groups.Map.OwnerOf(scope.Ranges) is not { } owner
            || owner.Name == groups.Name)
            return false;
        var slot = scope.Slot == SlotScope.Several ? scope.Ranges.SlotRuns().First().First : scope.Slot;
        if (ClusterTopology.MasterOf(slot, groups) is not { } master)
            return false;
        // Clients look for MOVED at the start of EXEC's error, so this is not the usual EXECABORT.
        if (context.Spec.Role == TransactionRole.Executes)
            executor.Discard(context.Session);
        context.Reply.Error($"MOVED {slot} {master.Host}:{master.Port}");
        executor.CountError(context.Reply);
        return true;
    }
}
