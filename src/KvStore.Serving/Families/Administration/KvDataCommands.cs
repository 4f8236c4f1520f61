using KvStore.Commands.Execution;
using KvStore.Core.Replication.Messages;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Families.Administration;

/// <summary>
/// KVDATA's questions about nodes and replicas, for <c>kv verify</c>, <c>kv repair</c>, <c>kv replicas</c>, <c>kv
/// forget</c> and <c>kv voters</c>.
/// <code>
/// NODES         = array of map: name, address, gateway, state
/// REPAIR        = OK, or why not
/// REPAIR STATUS = map: done (boolean), peers (array of map: peer, phase, percent, slots-differing, received, sent,
///                 done)
/// REPLICAS      = array of map: name, store, start, state (live, away or forgotten), lag (-1 if unknown), since-ms,
///                 votes (boolean)
/// SETTINGS      = array of "name value"
/// FORGET        = OK, or why not
/// VOTERS        = array of names; with ADD or REMOVE OK, or why not; with PENDING a sentence, or null
/// </code>
/// In the text format each node, peer and replica is a line instead.
/// </summary>
internal static class KvDataCommands
{
    public static void Nodes(ref CommandContext context)
    {
        // A spare has no data that kv verify could compare.
        var nodes = context.Data.Nodes.Where(static node => node.Group != SlotMap.SpareGroup).ToList();
        var reply = context.Reply;
        reply.Array(nodes.Count);
        foreach (var node in nodes)
        {
            if (reply.Format == ReplyFormat.Text)
            {
                reply.Line($"{node.Name} | {node.Address} | {node.Gateway} | {node.State}");
                continue;
            }
            reply.Map(4);
            reply.Field("name", node.Name);
            reply.Field("address", node.Address);
            reply.Field("gateway", node.Gateway);
            reply.Field("state", node.State);
        }
    }

    public static void Settings(ref CommandContext context)
    {
        var settings = context.Replica.Definitions.Current.Settings.ToList();
        context.Reply.Array(settings.Count);
        foreach (var (name, value) in settings)
            context.Reply.Bulk($"{name} {value}");
    }

    public static void Repair(ref CommandContext context)
    {
        if (context.Count == 3 && context.Is(2, "STATUS"u8))
            RepairStatus(context.Data.Repairs, context.Reply);
        else if (context.Count > 2)
            context.Reply.Error(Errors.Syntax);
        else if (context.Server.Loading)
            context.Reply.Error(Errors.Loading);
        else
            context.Reply.Answer(context.Data.StartRepair());
    }

    public static void Replicas(ref CommandContext context)
    {
        var replicas = context.Data.Replicas;
        var reply = context.Reply;
        reply.Array(replicas.Count);
        foreach (var replica in replicas)
        {
            var state = replica.State.ToString().ToLowerInvariant();
            var sinceMs = replica.AwayMs == 0 ? 0 : context.Keyspace.NowMs - replica.AwayMs;
            if (reply.Format == ReplyFormat.Text)
            {
                reply.Line(
                    $"{replica.Name} | {replica.ReplicaId:x} | {replica.Incarnation:x} | {state} | lag {replica.Lag} | {Since(sinceMs)}");
                continue;
            }
            reply.Map(7);
            reply.Field("name", replica.Name);
            reply.Field("store", $"{replica.ReplicaId:x}");
            reply.Field("start", $"{replica.Incarnation:x}");
            reply.Field("state", state);
            reply.Field("lag", replica.Lag);
            reply.Field("since-ms", sinceMs);
            reply.Field("votes", replica.Votes);
        }
    }

    public static void Forget(ref CommandContext context) => context.Reply.Answer(context.Data.Forget(context.Text(2)));

    public static void Keep(ref CommandContext context) => context.Reply.Answer(context.Data.Keep());

    public static void Voters(ref CommandContext context)
    {
        if (context.Count == 2)
        {
            var names = context.Data.Replicas.Where(static r => r.Votes).Select(static r => r.Name).ToList();
            context.Reply.Array(names.Count);
            foreach (var name in names)
                context.Reply.Bulk(System.Text.Encoding.UTF8.GetBytes(name));
            return;
        }
        if (context.Count == 3 && context.Is(2, "PENDING"u8))
        {
            if (context.Data.PendingVoters is { } pending)
                context.Reply.Bulk(System.Text.Encoding.UTF8.GetBytes(pending));
            else
                context.Reply.Null();
            return;
        }
        string? added = null;
        string? removed = null;
        for (var i = 2; i < context.Count; i += 2)
        {
            if (i + 1 < context.Count && added is null && context.Is(i, "ADD"u8))
                added = context.Text(i + 1);
            else if (i + 1 < context.Count && removed is null && context.Is(i, "REMOVE"u8))
                removed = context.Text(i + 1);
            else
            {
                context.Reply.Error(Errors.Syntax);
                return;
            }
        }
        context.Reply.Answer(context.Data.ChangeVoters(added, removed));
    }

    private static string Since(long unixMs) =>
        unixMs > 0 ? $"since {DateTimeOffset.FromUnixTimeMilliseconds(unixMs):yyyy-MM-ddTHH:mm:ssZ}" : "";

    private static void RepairStatus(IReadOnlyList<RepairView> peers, ReplyWriter reply)
    {
        if (reply.Format == ReplyFormat.Text)
        {
            reply.Array(peers.Count);
            foreach (var peer in peers)
            {
                reply.Line(
                    $"{peer.Peer} | {peer.Phase} | {peer.Percent}% | {peer.Slots} slots differ"
                    + $" | received {peer.Received} | sent {peer.Sent}");
            }
            return;
        }
        reply.Map(2);
        reply.Field("done", peers.All(IsDone));
        reply.Bulk("peers"u8);
        reply.Array(peers.Count);
        foreach (var peer in peers)
        {
            reply.Map(7);
            reply.Field("peer", peer.Peer);
            reply.Field("phase", peer.Phase);
            reply.Field("percent", peer.Percent);
            reply.Field("slots-differing", peer.Slots);
            reply.Field("received", peer.Received);
            reply.Field("sent", peer.Sent);
            reply.Field("done", IsDone(peer));
        }
    }

    // Nothing more will happen, well or badly.
    private static bool IsDone(RepairView repair) => repair.Phase is "done" or "failed";
}
