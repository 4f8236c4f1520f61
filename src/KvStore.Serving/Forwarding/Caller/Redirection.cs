using KvStore.Commands.Execution;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;

namespace KvStore.Serving.Forwarding.Caller;

/// <summary>Cluster mode's answer to a command that belongs on another node: <c>MOVED slot host:port</c>.</summary>
internal static class Redirection
{
    /// <summary>
    /// Answers a cluster client's current command with the master of another group. Returns false if the command must
    /// be routed as usual: when it spans groups, or its group has no node to name.
    /// </summary>
    public static bool TryAnswer(ref CommandContext context)
    {
        if (SlotOf(in context) is not { } slot)
            return false;
        var groups = context.Replica.Groups;
        if (groups.Map.OwnerOf(slot).Name == groups.Name)
            return false;
        return TryName(slot, ref context);
    }

    /// <summary>
    /// Answers a cluster client's current command with a node that serves, while this one loads or stops. Clients
    /// follow MOVED and update their map, but most pass LOADING on to the application.
    /// </summary>
    public static bool TryAvoidThisNode(ref CommandContext context)
    {
        if (context.Server is { Loading: false, Stopping: false })
            return false;
        return SlotOf(in context) is { } slot && TryName(slot, ref context);
    }

    // Clients of Redis Cluster route only by keys. EXEC is forwarded: after MOVED, StackExchange.Redis fails the queued
    // commands, and then commits them elsewhere. So is RESTORE-ASKING, because MIGRATE does not follow MOVED.
    private static int? SlotOf(ref readonly CommandContext context)
    {
        if (!context.IsClusterClient || context.Spec.Has(CommandTraits.Asking))
            return null;
        // A slot says nothing about the group of a pinned key.
        if (ScopeOf(in context) is not { Owner: not null, HasPins: false } scope)
            return null;
        if (scope.Slot == SlotScope.Several)
            return scope.Ranges.SlotRuns().First().First;
        return scope.Slot;
    }

    private static SlotScope ScopeOf(ref readonly CommandContext context)
    {
        var (spec, placement) = (context.Spec, context.Placement);
        if (spec.Reach == Reach.Script)
        {
            if (placement.Scopes.OfScript(context.Arguments, context.Session.Database) is { IsEmpty: false } declared)
                return declared;
        }
        else if (spec.Reach is not (Reach.Keys or Reach.Transfer or Reach.MemberCursor or Reach.EachKey))
        {
            return default;
        }
        return placement.Of(spec, context.Arguments, context.Session);
    }

    private static bool TryName(int slot, ref CommandContext context)
    {
        if (ClusterTopology.OtherNodeFor(slot, context.Replica.Groups) is not { } node)
            return false;
        context.Session.Transaction?.Abort();
        context.Reply.Error($"MOVED {slot} {node.Host}:{node.Port}");
        context.Statistics.CountError(context.Reply);
        return true;
    }
}
