using KvStore.Commands.Execution;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Forwarding.Caller.Splitting;

/// <summary>
/// WAIT and WAITAOF after writes in other groups. Each of those groups and this node's counts its nodes, and the
/// reply is the lowest count.
/// </summary>
internal sealed class WaitGather(ClientRoutes client) : Gather
{
    private readonly Dictionary<string, ReadOnlyMemory<byte>> _replies = new(StringComparer.Ordinal);

    /// <inheritdoc/>
    public override bool MayBlock => true;

    /// <inheritdoc/>
    public override List<Part> Split(SlotMap map, ref readonly CommandContext context)
    {
        var (own, arguments) = (context.Replica.Groups.Name, context.Arguments);
        // A group that has given all its slots away may be gone, and every node of the receivers has its keys on disk.
        var groups = client.WrittenGroups.Append(own).Where(group => !map[group].Owned.IsEmpty)
            .DefaultIfEmpty(map.OwnerOf(slot: 0).Name);
        return
        [
            .. groups.Where(group => !_replies.ContainsKey(group))
                .Select(group => new Part(group, arguments, RangeSet.None, [])),
        ];
    }

    /// <inheritdoc/>
    public override VersionVector WritesIn(string group, ref readonly CommandContext context)
    {
        var isOwn = group == context.Replica.Groups.Name;
        return context.Replica.Quorum.PositionOf(
            isOwn ? context.Executor.NumberKnownTo(context.Session) : 0, client.WritesIn(group));
    }

    /// <inheritdoc/>
    public override void Take(SessionHandle handle, ReadOnlyMemory<byte> reply) => _replies[handle.Link.Group] = reply;

    /// <inheritdoc/>
    public override void Join(ref CommandContext context)
    {
        if (context.Spec.Response == ResponsePolicy.Minimum)
        {
            context.Reply.Integer(_replies.Values.Min(RespValues.NumberOf));
            return;
        }
        var (local, peers) = (long.MaxValue, long.MaxValue);
        foreach (var reply in _replies.Values)
        {
            var counts = RespValues.ElementsOf(reply);
            local = Math.Min(local, RespValues.NumberOf(RespValues.Take(ref counts)));
            peers = Math.Min(peers, RespValues.NumberOf(counts));
        }
        context.Reply.Array(2);
        context.Reply.Integer(local);
        context.Reply.Integer(peers);
    }
}
