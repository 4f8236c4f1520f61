using KvStore.Commands.Execution;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Forwarding.Caller.Splitting;

/// <summary>
/// DBSIZE, KEYS, RANDOMKEY, FLUSHDB, FLUSHALL, KVDATA MARK and commands with a <see cref="CommandSpec.Join"/>. A group
/// runs its part only if it serves exactly the ranges that the caller expects, so every range is covered while slots
/// move.
/// </summary>
internal class DatabaseGather(CommandSpec spec) : Gather
{
    private readonly List<(KeyRegion Region, ReadOnlyMemory<byte> Reply)> _replies = [];
    private PinTable _pins = PinTable.None;

    /// <inheritdoc/>
    public override bool ExpectsRegion => true;

    /// <inheritdoc/>
    public override bool IsResumable => spec.Writes;

    protected IEnumerable<ReadOnlyMemory<byte>> Replies => _replies.Select(static part => part.Reply);

    private KeyRegion Covered => _replies.Aggregate(KeyRegion.None, static (all, part) => all.With(part.Region));

    /// <inheritdoc/>
    public override List<Part> Split(SlotMap map, ref readonly CommandContext context)
    {
        if (Covered == _pins.Everything)
            return [];
        // A read begins again, or it could count a range twice.
        var maySpare = spec.Has(CommandTraits.Flushes) && context.Replica.Leadership.UsesTerms;
        if (!maySpare && (!spec.Writes || !map.Pins.HasSameKeys(_pins)))
            _replies.Clear();
        for (var i = 0; i < _replies.Count; i++)
            _replies[i] = _replies[i] with { Region = Narrow(_replies[i].Region, map.Pins) };
        _pins = map.Pins;
        var (covered, arguments) = (Covered, PartOf(context.Arguments));
        return
        [
            .. map.Groups.Where(group => !group.Owned.Without(covered).IsEmpty)
                .Select(group => new Part(group.Name, Sparing(group.Owned.Within(covered)), group.Owned, [])),
        ];

        RequestArguments Sparing(KeyRegion done) =>
            maySpare && !done.IsEmpty ? FlushPart.Sparing(arguments, done) : arguments;
    }

    /// <inheritdoc/>
    public override void Take(SessionHandle handle, ReadOnlyMemory<byte> reply) => _replies.Add((handle.Region, reply));

    /// <summary>Takes in the reply to a part that an earlier connection has sent under these pins.</summary>
    public void Take(KeyRegion region, PinTable pins, ReadOnlyMemory<byte> reply)
    {
        _pins = pins;
        _replies.Add((region, reply));
    }

    /// <inheritdoc/>
    public override void Join(ref CommandContext context)
    {
        switch (spec.Response)
        {
            case var _ when spec.Join is { } join:
                join([.. Replies], ref context);
                break;
            case ResponsePolicy.Sum:
                context.Reply.Integer(_replies.Sum(static part => RespValues.NumberOf(part.Reply)));
                break;
            case ResponsePolicy.Concatenation:
                context.Reply.ThrowIfTooLong(_replies.Sum(static part => (long)part.Reply.Length));
                context.Reply.Array((int)_replies.Sum(static part => RespValues.NumberOf(part.Reply)));
                foreach (var (_, reply) in _replies)
                    context.Reply.Relay(RespValues.ElementsOf(reply).Span);
                break;
            case ResponsePolicy.AnyValue:
                var found = _replies.FindAll(static part => !RespValues.IsNull(part.Reply));
                if (found.Count == 0)
                    context.Reply.Null();
                else
                    context.Reply.Relay(found[(int)(context.Keyspace.NextRandom() % (uint)found.Count)].Reply.Span);
                break;
            default:
                IndexChanges.DropAfterRemoteFlush(in context);
                context.Reply.Ok();
                break;
        }
    }

    protected virtual RequestArguments PartOf(RequestArguments command) => command;

    // The largest region under new pins that has only keys of the earlier one.
    private KeyRegion Narrow(KeyRegion region, PinTable pins) =>
        pins.Everything.Without(pins.Translate(_pins.Everything.Without(region), _pins));
}
