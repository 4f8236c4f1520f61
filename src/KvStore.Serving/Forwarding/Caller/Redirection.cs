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
    public static bool TryAnswer(ref CommandContext context) =>
        SlotOf(in context) is { } slot
        && context.Replica.Groups.Map.OwnerOf(slot).Name != context.Replica.Groups.Name
        && TryName(slot, ref context);

    /// <summary>
    /// Answers a cluster client's current command with a node that serves, while this one loads or stops. Clients
    /// follow MOVED and update their map, but most pass LOADING on to the application.
    /// </summary>
    public static bool TryAvoidThisNode(ref CommandContext context) =>
        (context.Server.Loading || context.Server.Stopping) && SlotOf(in context) is { } slot
        && TryName(slot, ref context);

    // Clients of Redis Cluster route only by keys. EXEC is forwarded: after MOVED, StackExchange.Redis fails the queued
    // commands, and then commits them elsewhere. So is RESTORE-ASKING, because MIGRATE does not follow MOVED.
    private static int? SlotOf(ref readonly CommandContext context)
    {
        var (spec, placement) = (context.Spec, context.Placement);
        if (!context.IsClusterClient || spec.Has(CommandTraits.Asking))
            return null;
        var scope = spec.Reach switch
        {
            Reach.Keys or Reach.Transfer or Reach.MemberCursor or Reach.EachKey =>
                placement.Of(spec, context.Arguments, context.Session),
            Reach.Script when placement.Scopes.OfScript(context.Arguments, context.Session.Database)
                is { IsEmpty: false } declared => declared,
            Reach.Script => placement.Of(spec, context.Arguments, context.Session),
            _ => default,
        };
        // A slot says nothing about the group of a pinned key.
        return scope.Owner is null || scope.HasPins ? null
            : scope.Slot == SlotScope.Several ? scope.Ranges.SlotRuns().First().First
            : scope.Slot;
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
