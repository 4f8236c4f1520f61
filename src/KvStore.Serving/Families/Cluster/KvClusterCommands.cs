using KvStore.Commands.Execution;
using KvStore.Core.Replication.Messages;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Views;

namespace KvStore.Serving.Families.Cluster;

/// <summary>
/// KVCLUSTER: the membership of the actor system's cluster, for operators and <c>kv cluster</c>. A family of its own,
/// since Redis's CLUSTER is about slots and its subcommands have other meanings.
/// <code>
/// member = map: name, address, roles (array), status, reachable (boolean), app-version
/// SHOW   = map: self, leader, members (array of member, with protocol-active and protocol-newest, 0 if unknown,
///          then health and health-cause)
/// STATUS = map: the six of member, then leader, members (count), unreachable (count), command-leader
/// LEADER = the command leader's name, or null during an election; with a name, OK
/// EVENTS = map: last, events (array of map: number, at-ms, event, address)
/// REMOVE = map: step, number, steps, detail
/// HEAL   = a line that says who moves where
/// </code>
/// In the text format each member, field or event is a line instead, since flattened maps would be unreadable.
/// The field <c>leader</c> is the address of Akka's membership leader. The command leader, which runs commands at level
/// leader, is elected separately.
/// </summary>
internal static class KvClusterCommands
{
    public static void Show(ref CommandContext context)
    {
        var cluster = context.Cluster;
        var members = cluster.Members;
        var reply = context.Reply;
        if (reply.Format == ReplyFormat.Text)
        {
            reply.Array(members.Count + 1);
            foreach (var member in members)
                reply.Line(Line(member));
            reply.Line($"Count: {members.Count} {(members.Count == 1 ? "node" : "nodes")}");
            return;
        }
        reply.Map(3);
        reply.Field("self", cluster.Self.Address);
        reply.Field("leader", cluster.Leader);
        reply.Bulk("members");
        reply.Array(members.Count);
        foreach (var member in members)
        {
            var protocol = context.Replica.Upgrades.Of(member.Name) ?? default;
            var health = context.Replica.Health.Describe(member.Name);
            reply.Map(10);
            Describe(reply, member);
            reply.Field("protocol-active", protocol.Active);
            reply.Field("protocol-newest", protocol.Newest);
            reply.Field("health", health.State);
            reply.Field("health-cause", health.Cause);
        }
    }

    public static void Status(ref CommandContext context)
    {
        var cluster = context.Cluster;
        var self = cluster.Self;
        var members = cluster.Members;
        var unreachable = members.Count(static m => !m.IsReachable);
        var commandLeader = context.Replica.Leadership.LeaderName;
        var reply = context.Reply;
        if (reply.Format == ReplyFormat.Text)
        {
            reply.Array(5);
            reply.Line(Line(self));
            reply.Line($"leader: {cluster.Leader}");
            reply.Line($"members: {members.Count}");
            reply.Line($"unreachable: {unreachable}");
            reply.Line($"command leader: {commandLeader ?? "-"} ('leader' above only manages the membership)");
            return;
        }
        reply.Map(10);
        Describe(reply, self);
        reply.Field("leader", cluster.Leader);
        reply.Field("members", members.Count);
        reply.Field("unreachable", unreachable);
        reply.Field("command-leader", commandLeader ?? "");
    }

    public static void Leader(ref CommandContext context)
    {
        var leadership = context.Replica.Leadership;
        if (context.Count > 3)
            context.Reply.Error(Errors.WrongArity(context.Spec));
        else if (context.Count == 3)
            context.Reply.Answer(leadership.MoveTo(context.Text(2)));
        else if (leadership.LeaderName is { } name)
            context.Reply.Bulk(name);
        else
            context.Reply.Null();
    }

    public static void Members(ref CommandContext context)
    {
        var members = context.Cluster.Members;
        context.Reply.Array(members.Count);
        foreach (var member in members)
            context.Reply.Bulk(member.Address);
    }

    public static void Leave(ref CommandContext context) =>
        context.Reply.Answer(context.Cluster.Leave(context.Text(2)));

    public static void Remove(ref CommandContext context)
    {
        var (reply, removals) = (context.Reply, context.Replica.Removals);
        var isQuery = context.Count == 4 && context.Is(3, "STATUS"u8);
        if (context.Count > 3 && !isQuery)
        {
            reply.Error(Errors.Syntax);
            return;
        }
        var progress = isQuery ? removals.ProgressOf(context.Text(2)) : removals.Start(context.Text(2));
        if (progress.Refusal is { } refusal)
        {
            reply.Answer(refusal);
            return;
        }
        reply.Map(4);
        reply.Field("step", progress.Step.ToString().ToLowerInvariant());
        reply.Field("number", (int)progress.Step);
        reply.Field("steps", (int)RemovalStep.Removed);
        reply.Field("detail", progress.Detail);
    }

    public static void Down(ref CommandContext context) => context.Reply.Answer(context.Cluster.Down(context.Text(2)));

    public static void Join(ref CommandContext context) => context.Reply.Answer(context.Cluster.Join(context.Text(2)));

    public static void Heal(ref CommandContext context) => Answer(context.Reply, context.Cluster.Heal());

    public static void DownUnreachable(ref CommandContext context)
    {
        var isForced = context.Count == 3 && context.Is(2, "FORCE"u8);
        if (context.Count > 2 && !isForced)
            context.Reply.Error(Errors.Syntax);
        else
            Answer(context.Reply, context.Cluster.DownUnreachable(isForced));
    }

    public static void Events(ref CommandContext context)
    {
        var since = 0L;
        if (context.Count > 3)
        {
            context.Reply.Error(Errors.WrongArity(context.Spec));
            return;
        }
        if (context.Count == 3 && !context.TryInteger(2, out since))
            return;
        var cluster = context.Cluster;
        var events = cluster.EventsSince(since);
        var reply = context.Reply;
        if (reply.Format == ReplyFormat.Text)
        {
            reply.Array(events.Count);
            foreach (var change in events)
                reply.Line($"{change.Number} {Time(change.AtMs)} {change.Event} {change.Address}");
            return;
        }
        reply.Map(2);
        reply.Field("last", cluster.LastEvent);
        reply.Bulk("events");
        reply.Array(events.Count);
        foreach (var change in events)
        {
            reply.Map(4);
            reply.Field("number", change.Number);
            reply.Field("at-ms", change.AtMs);
            reply.Field("event", change.Event);
            reply.Field("address", change.Address);
        }
    }

    private static void Answer(ReplyWriter reply, AdministrationAnswer answer)
    {
        if (answer.IsRefused)
            reply.Error("ERR " + answer.Text);
        else
            reply.Line(answer.Text);
    }

    private static void Describe(ReplyWriter reply, ClusterMember member)
    {
        reply.Field("name", member.Name);
        reply.Field("address", member.Address);
        reply.Bulk("roles");
        reply.Array(member.Roles.Count);
        foreach (var role in member.Roles)
            reply.Bulk(role);
        reply.Field("status", member.Status);
        reply.Field("reachable", member.IsReachable);
        reply.Field("app-version", member.AppVersion);
    }

    private static string Line(ClusterMember member) =>
        $"{(member.Name.Length > 0 ? member.Name : "-")} | {member.Address} | [{string.Join(',', member.Roles)}]"
        + $" | {member.Status} | {(member.IsReachable ? "reachable" : "unreachable")}"
        + (member.AppVersion.Length > 0 ? $" | {member.AppVersion}" : "");

    private static string Time(long unixMs) =>
        $"{DateTimeOffset.FromUnixTimeMilliseconds(unixMs):yyyy-MM-ddTHH:mm:ss.fffZ}";
}
