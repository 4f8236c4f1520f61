using KvStore.Commands.Execution;
using KvStore.Commands.Families.Streams.Storage;

namespace KvStore.Commands.Families.Streams;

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
    // An approximate trim comes with every XADD, and must not walk a long backlog of pending entries each time.
    private const int MostSkipped = 1_000;

    private readonly StoredStream _stream;
    private readonly ReferenceRule _rule;
    private readonly List<byte[]> _groups = [];

    // Some group has not been given the entries above this id, nor the late ones.
    private readonly StreamId _delivered = StreamId.Max;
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
            _delivered = position.LastDelivered < _delivered ? position.LastDelivered : _delivered;
            var late = new LateEntries(in context, group, position, count: 0);
            for (var at = 0; at < late.Count; at++)
                _late.Add(late[at].Id);
        }
    }

    /// <summary>The rule that an argument names; null for none.</summary>
    public static ReferenceRule? RuleAt(ref readonly CommandContext context, int index) =>
        context.Is(index, "KEEPREF"u8) ? ReferenceRule.Keep
        : context.Is(index, "DELREF"u8) ? ReferenceRule.Delete
        : context.Is(index, "ACKED"u8) ? ReferenceRule.Acknowledged
        : null;

    /// <summary>Deletes the entries with an id, and returns how many; null if the rule keeps them.</summary>
    public int? Delete(StreamId id, bool isTrim = false)
    {
        if (id > _delivered || _late.Contains(id))
            return null;
        foreach (var name in _groups)
        {
            ConsumerGroup.TryFind(_stream, name, out var group);
            if (_rule == ReferenceRule.Delete)
                group.Acknowledge(id);
            else if (group.Pending(id, id).Count > 0)
                return null;
        }

        // The state comes first: it is derived from the last entry, and a key without members would lose its expiry.
        var (count, state) = (_stream.Entries.WithId(id).Count, _stream.State);
        if (count > 0 && !isTrim && id > state.MaxDeletedId)
            _stream.Save(state with { MaxDeletedId = id });
        else if (count > 0 && id == _stream.Entries.LastId)
            _stream.Save(state);
        for (var i = 0; i < count; i++)
            _stream.Delete(_stream.Entries.From(id).NameAt(0));
        return count;
    }

    /// <summary>Deletes so many of the oldest entries that the rule allows, below an id. Returns how many.</summary>
    public int Trim(int count, StreamId? below, bool isApproximate)
    {
        var (deleted, mostKept) = (0, isApproximate ? MostSkipped : int.MaxValue);
        for (var kept = 0; deleted < count && kept < Math.Min(_stream.Entries.Count, mostKept);)
        {
            var id = _stream.Entries[kept].Id;
            if (id > _delivered || id >= below)
                break;
            var gone = Delete(id, isTrim: true) ?? 0;
            (deleted, kept) = (deleted + gone, gone == 0 ? kept + 1 : kept);
        }

        return deleted;
    }
}
