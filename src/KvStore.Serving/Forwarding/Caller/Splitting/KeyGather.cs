using KvStore.Commands.Execution;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Forwarding.Caller.Splitting;

/// <summary>MGET, JSON.MGET, MSET, DEL, UNLINK, EXISTS and TOUCH with keys in several groups.</summary>
/// <param name="spec">The command.</param>
/// <param name="count">The number of its arguments.</param>
internal sealed class KeyGather(CommandSpec spec, int count) : Gather
{
    // By the position of the key: its value for MGET, and otherwise the reply to its part. Empty until it has run.
    private readonly ReadOnlyMemory<byte>[] _replies = new ReadOnlyMemory<byte>[count];
    private long _sum;

    /// <inheritdoc/>
    public override bool IsResumable => spec.Writes;

    // An argument after the keys, which every part needs.
    private bool HasPath => spec.Keys.Last < -1;

    private bool ReturnsValues => spec.Response == ResponsePolicy.ValuePerKey;

    /// <inheritdoc/>
    public override List<Part> Split(SlotMap map, ref readonly CommandContext context)
    {
        var keysOf = new Dictionary<string, (List<int> Keys, KeyRegion Region)>(StringComparer.Ordinal);
        foreach (var i in spec.KeysIn(context.Arguments))
        {
            if (!_replies[i].IsEmpty)
                continue;
            var place = map.Pins.PlaceOf(context.Session.Database, context[i]);
            var group = map.OwnerOf(place).Name;
            var (keys, region) = keysOf.TryGetValue(group, out var known) ? known : ([], KeyRegion.None);
            keys.Add(i);
            keysOf[group] = (keys, region.With(KeyRegion.Of(place.Pin, RangeSet.OfSlot(place.Slot))));
        }
        List<Part> parts = [];
        foreach (var (group, (keys, region)) in keysOf)
        {
            var arguments = new ArgumentList();
            arguments.Add(context[0]);
            foreach (var key in keys)
            {
                for (var i = key; i < key + spec.Keys.Step; i++)
                    arguments.Add(context[i]);
            }
            if (HasPath)
                arguments.Add(context[count - 1]);
            parts.Add(new(group, arguments.Take(0, arguments.Count), region, keys));
        }
        return parts;
    }

    /// <inheritdoc/>
    public override void Take(SessionHandle handle, ReadOnlyMemory<byte> reply) => Take(handle.Items, reply);

    /// <summary>Takes in the reply to the part with the keys at these positions.</summary>
    public void Take(List<int> keys, ReadOnlyMemory<byte> reply)
    {
        var values = ReturnsValues ? RespValues.ElementsOf(reply) : default;
        foreach (var key in keys)
            _replies[key] = ReturnsValues ? RespValues.Take(ref values) : reply;
        if (spec.Response == ResponsePolicy.Sum)
            _sum += RespValues.NumberOf(reply);
    }

    /// <inheritdoc/>
    public override void Join(ref CommandContext context)
    {
        if (spec.Response == ResponsePolicy.AllSucceeded)
        {
            context.Reply.Ok();
        }
        else if (ReturnsValues)
        {
            context.Reply.ThrowIfTooLong(_replies.Sum(static value => (long)value.Length));
            context.Reply.Array(spec.Keys.Count(count));
            foreach (var value in _replies.AsSpan(1, spec.Keys.Count(count)))
                context.Reply.Relay(value.Span);
        }
        else
        {
            context.Reply.Integer(_sum);
        }
    }
}
