using KvStore.Commands.Execution;
using KvStore.Core.Binary;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;

namespace KvStore.Commands.Routing;

/// <summary>
/// WAIT and WAITAOF after writes in other groups. Each of those groups and the gateway's own counts its nodes, and the
/// reply is the lowest count.
/// </summary>
internal sealed class WaitGather(RoutedClient client) : Gather
{
    private readonly Dictionary<string, ReadOnlyMemory<byte>> _replies = new(StringComparer.Ordinal);

    /// <inheritdoc/>
    public override bool MayBlock => true;

    /// <inheritdoc/>
    public override List<Part> Split(SlotMap map, ref readonly CommandContext context)
    {
        var (own, arguments) = (context.Replica.Groups.Name, context.Arguments);
        // A group that has given all its slots away may be gone, and every node of the receivers has its keys on disk.
        var groups = client.Seats.Where(static seat => seat.HasWritten).Select(static seat => seat.Host.Group)
            .Append(own).Distinct(StringComparer.Ordinal).Where(group => !map[group].Owned.IsEmpty)
            .DefaultIfEmpty(map.OwnerOf(slot: 0).Name);
        return
        [
            .. groups.Where(group => !_replies.ContainsKey(group))
                .Select(group => new Part(group, arguments, RangeSet.None, [])),
        ];
    }

    /// <inheritdoc/>
    public override void Prepare(Seat seat, ref readonly CommandContext context)
    {
        if (!seat.Host.IsLocal)
            return;
        // The guest on this node must also wait for the writes that the connection has made here itself.
        var (session, position) = (context.Session, new ByteWriter(capacity: 0));
        position.Vector(
            context.Replica.Quorum.PositionOf(context.Executor.NumberKnownTo(session), session.ForwardedWrites));
        seat.Awaited = position.ToArray();
    }

    /// <inheritdoc/>
    public override void Take(Seat seat, ReadOnlyMemory<byte> reply) => _replies[seat.Host.Group] = reply;

    /// <inheritdoc/>
    public override void Join(ref CommandContext context)
    {
        if (context.Spec.Name == "wait")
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
