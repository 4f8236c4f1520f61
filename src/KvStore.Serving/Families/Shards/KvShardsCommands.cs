using KvStore.Commands.Execution;
using KvStore.Commands.Views.Shards;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Views.Shards;

namespace KvStore.Serving.Families.Shards;

/// <summary>
/// KVSHARDS, for <c>kv shards</c> and <c>kv rebalance</c>. <see cref="ShardReplies"/> has the replies of STATUS and
/// PLAN. The others answer OK once the slot map has the change.
/// </summary>
internal static class KvShardsCommands
{
    public static void Status(ref CommandContext context) => ShardReplies.WriteStatus(
        ShardStatus.Of(context.Replica), context.Server.NodeName, context.Replica.Groups.Self.ReplicaId, context.Reply);

    /// <summary><c>PLAN [UNDRAIN group]… [DRAIN group …]</c>.</summary>
    public static void Plan(ref CommandContext context)
    {
        if (ReadPlan(ref context, 2) is { } plan)
            ShardReplies.WritePlan(plan, context.Reply);
    }

    /// <summary><c>START [PLAN id] [THROTTLE entries] [DISCARDSTRAYS]</c>, then the groups as in PLAN.</summary>
    public static void Start(ref CommandContext context)
    {
        if (TryResume(ref context))
            return;
        string? id = null;
        var (at, throttle, discardsStrays) = (2, 0, false);
        for (; at < context.Count; at++)
        {
            if (context.Is(at, "DISCARDSTRAYS"u8))
                discardsStrays = true;
            else if (at + 1 < context.Count && context.Is(at, "PLAN"u8))
                id = context.Text(++at);
            else if (at + 1 == context.Count || !context.Is(at, "THROTTLE"u8))
                break;
            else if (!TryReadThrottle(ref context, ++at, out throttle))
                return;
        }
        if (ReadPlan(ref context, at) is not { } plan)
            return;
        if (id is not null && id != plan.Id)
            context.Reply.Answer("the cluster has changed since that plan was made; ask for a new plan");
        else if (plan.ChangesMap)
            Request(ref context, new(context.Replica, plan.Map, throttle) { DiscardsStrays = discardsStrays });
        else
            context.Reply.Ok();
    }

    /// <summary><c>THROTTLE entries</c>.</summary>
    public static void Throttle(ref CommandContext context)
    {
        var map = context.Replica.Groups.Map;
        if (!TryResume(ref context) && TryReadThrottle(ref context, 2, out var rate) && IsRunning(ref context))
            Request(ref context, new(context.Replica, map, rate) { DiscardsStrays = map.Plan.DiscardsStrays });
    }

    public static void Cancel(ref CommandContext context)
    {
        var hasFailed = context.Replica.Groups.Map.Plan.Error.Length > 0;
        if (!TryResume(ref context) && (hasFailed || IsRunning(ref context)))
            Request(ref context, new(context.Replica, planned: null, entriesPerSecond: 0));
    }

    private static bool IsRunning(ref CommandContext context)
    {
        if (ShardStatus.Of(context.Replica).IsRebalancing)
            return true;
        context.Reply.Answer("no rebalance is running");
        return false;
    }

    private static bool TryReadThrottle(ref CommandContext context, int index, out int throttle)
    {
        throttle = 0;
        if (!context.TryInteger(index, out var value))
            return false;
        if (value is < 0 or > int.MaxValue)
        {
            context.Reply.Answer($"the throttle must be from 0 (none) to {int.MaxValue} entries per second");
            return false;
        }
        throttle = (int)value;
        return true;
    }

    // Null after an error reply.
    private static ShardPlan? ReadPlan(ref CommandContext context, int at)
    {
        var undrained = new HashSet<string>(StringComparer.Ordinal);
        for (; at + 1 < context.Count && context.Is(at, "UNDRAIN"u8); at += 2)
            undrained.Add(context.Text(at + 1));
        if (at < context.Count && (!context.Is(at, "DRAIN"u8) || at + 1 == context.Count))
        {
            context.Reply.Error(Errors.Syntax);
            return null;
        }
        var drained = new HashSet<string>(StringComparer.Ordinal);
        while (++at < context.Count)
            drained.Add(context.Text(at));
        if (ShardPlan.TryCreate(ShardStatus.Of(context.Replica), drained, undrained, out var plan, out var refusal))
            return plan;
        context.Reply.Answer(refusal);
        return null;
    }

    // A request that cannot be decided now is not sent, because the rebalancer would keep it and start it much later.
    public static void Request(ref CommandContext context, PlanWait wait)
    {
        if (ShardStatus.Of(context.Replica).MapObstacle is { } obstacle)
            context.Reply.Answer($"nothing was changed: {obstacle}");
        else
            Continue(ref context, wait);
    }

    public static bool TryResume(ref CommandContext context)
    {
        if (context.Session.Continuation is not PlanWait wait)
            return false;
        Continue(ref context, wait);
        return true;
    }

    private static void Continue(ref CommandContext context, PlanWait wait)
    {
        if (wait.IsDecided)
        {
            context.Reply.Answer(wait.WasTaken ? null : "another request changed the rebalance; see KVSHARDS STATUS");
        }
        else if (wait.HasTimedOut || context.Server.Stopping)
        {
            var reason = ShardStatus.Of(context.Replica).MapObstacle ?? "the first group did not answer";
            context.Reply.Error($"TIMEOUT the request may still take effect: {reason}");
        }
        else
        {
            if (wait.IsOver)
                wait.Send();
            context.Suspend(wait);
        }
    }
}
