using KvStore.Commands.Execution;
using KvStore.Commands.Views;
using KvStore.DataTypes.Streams.Storage;

namespace KvStore.DataTypes.Streams;

/// <summary>What a deletion does about the consumer groups that still need an entry.</summary>
internal enum ReferenceRule
{
    /// <summary>KEEPREF: the id stays pending.</summary>
    Keep,

    /// <summary>DELREF: the id is acknowledged in all groups.</summary>
    Delete,

    /// <summary>ACKED: the entry stays until every group has read and acknowledged it.</summary>
    Acknowledged,
}

/// <summary>Deletes entries of a command's stream under a <see cref="ReferenceRule"/>.</summary>
internal readonly ref struct EntryDeleter
{
    private readonly StoredStream _stream;
    private readonly ReferenceRule _rule;
    private readonly List<byte[]> _groups = [];

    // Some group has not been given these entries.
    private readonly HashSet<StreamId> _late = [];

    public EntryDeleter(scoped ref CommandContext context, ReferenceRule rule)
    {
        _stream = new StoredStream(ref context, 1);
        _rule = rule;
        for (var i = 0; rule != ReferenceRule.Keep && i < ConsumerGroup.CountIn(_stream); i++)
        {
            var group = ConsumerGroup.At(_stream, i);
            _groups.Add(group.Name.ToArray());
            if (rule != ReferenceRule.Acknowledged)
                continue;
            var position = group.Position;
            Delivered = position.LastDelivered < Delivered ? position.LastDelivered : Delivered;
            var late = new LateEntries(in context, group, position, count: 0);
            for (var at = 0; at < late.Count; at++)
                _late.Add(late[at].Id);
        }
    }

    /// <summary>The rule keeps all entries above this id, because some group has not been given them.</summary>
    public StreamId Delivered { get; } = StreamId.Max;

    /// <summary>The entry, and two members for each group in which it may be pending.</summary>
    public int WritesPerEntry => 1 + (2 * _groups.Count);

    /// <summary>Checks the work of looking for so many ids in every group.</summary>
    public void CheckWork(long ids) => WorkLimit.CheckPasses(ids * _groups.Count, ids + _groups.Count);

    /// <summary>The rule that an argument names; null for none.</summary>
    public static ReferenceRule? RuleAt(ref readonly CommandContext context, int index) =>
        context.Is(index, "KEEPREF"u8) ? ReferenceRule.Keep
        : context.Is(index, "DELREF"u8) ? ReferenceRule.Delete
        : context.Is(index, "ACKED"u8) ? ReferenceRule.Acknowledged
        : null;

    /// <summary>Whether the rule keeps the entries with an id.</summary>
    public bool Keeps(StreamId id)
    {
        var isNeeded = id > Delivered || _late.Contains(id);
        for (var i = 0; _rule == ReferenceRule.Acknowledged && !isNeeded && i < _groups.Count; i++)
            isNeeded = ConsumerGroup.TryFind(_stream, _groups[i], out var group) && group.Pending(id).Count > 0;
        return isNeeded;
    }

    /// <summary>Deletes the entries with an id, and returns how many; null if the rule keeps them.</summary>
    public int? Delete(StreamId id, bool isTrim = false)
    {
        if (Keeps(id))
            return null;
        for (var i = 0; _rule == ReferenceRule.Delete && i < _groups.Count; i++)
        {
            ConsumerGroup.TryFind(_stream, _groups[i], out var group);
            group.Acknowledge(id);
        }

        // The state comes first: it is derived from the last entry, and a key without members would lose its expiry.
        var (count, state) = (_stream.EntriesWith(id).Count, _stream.State);
        if (count > 0 && !isTrim && id > state.MaxDeletedId)
            _stream.Save(state with { MaxDeletedId = id });
        else if (count > 0 && id == _stream.Entries.LastId)
            _stream.Save(state);
        for (var i = 0; i < count; i++)
            _stream.Delete(_stream.Entries.From(id).NameAt(0));
        return count;
    }
}
