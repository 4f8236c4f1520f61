using KvStore.Commands.Execution;
using KvStore.Commands.Views.Types;
using KvStore.Core.Storage;
using KvStore.DataTypes.Streams.Storage;

namespace KvStore.DataTypes.Streams;

// A group's last delivered id does not say which entries it was given, because another leader's entries can arrive
// below that id. So a read also stores a mark for each writer, as in a version vector (DeliveryMarks).
//
// An entry without a mark is late if it lies between the group's floor and its last delivered id. The floor is the id
// of the last XGROUP CREATE or SETID, and a position that is stored without one is its own floor. Whether an entry is
// late depends on the members alone, so it survives restarts, repairs and slot moves. CheckedStreams caches how far a
// group has no late entries. So a stream is searched only after a restart, and from an entry that arrives out of order.

/// <summary>
/// The entries that arrived at or below a group's last delivered id without having been delivered: another leader had
/// accepted them. The group gets them before any new entry.
/// </summary>
internal readonly ref struct LateEntries
{
    private readonly ConsumerGroup _group;
    private readonly CheckedStreams.Bound _checked;

    // Among all entries of the stream; null if there is none.
    private readonly List<int>? _indexes;

    /// <summary>Finds the first ones; all if <paramref name="count"/> is not positive.</summary>
    public LateEntries(
        scoped ref readonly CommandContext context, ConsumerGroup group, GroupPosition position, long count)
    {
        _group = group;
        var key = new StorageKey(context.Keyspace.Database, group.Stream.Key);
        _checked = context.CheckedStreams.Of(key, group.Name, group.Key.Generation, position.Floor.Value);
        if (_checked.Id < position.LastDelivered.Value)
            _indexes = Search(position.LastDelivered, count > 0 ? count : long.MaxValue);
    }

    public int Count => _indexes?.Count ?? 0;

    /// <summary>Valid until the next write.</summary>
    public StreamEntry this[int index] => _group.Stream.Entries[_indexes![index]];

    /// <summary>Marks them as delivered and, with a delivery, makes them pending for a consumer.</summary>
    public void Deliver(scoped ref DeliveryMarks marks, scoped ReadOnlySpan<byte> consumer, Delivery? delivery)
    {
        for (var i = 0; i < Count; i++)
        {
            if (delivery is { } pending)
                _group.Assign(this[i].Id, consumer, pending);
            marks.Add(this[i]);
        }
    }

    /// <summary>Notes that every entry up to an id has been delivered, which saves the next search.</summary>
    public void NoteNoneUpTo(StreamId id) => _checked.RaiseTo(id.Value);

    private List<int>? Search(StreamId lastDelivered, long count)
    {
        var stream = _group.Stream;
        var entries = stream.Entries;
        var range = entries.After(new StreamId(_checked.Id)).UpTo(lastDelivered);
        var marks = DeliveryMarks.Load(_group);
        var (index, last) = (entries.IndexOf(range) - 1, StreamId.Zero);
        List<int>? found = null;
        foreach (var member in range)
        {
            index++;
            var entry = new StreamEntry(member);
            // A page does not end between entries with one id.
            if (found?.Count >= count && entry.Id != last)
                break;
            if (marks.GetValueOrDefault(entry.Writer).Covers(new(entry.Id, entry.Clock))
                || stream.TryGet(StreamNames.MarkOfEntry(_group.Key, entry.Name), out _))
                continue;
            (found ??= []).Add(index);
            last = entry.Id;
        }
        NoteNoneUpTo(found is null ? lastDelivered : entries[found[0]].Id.Previous);
        return found;
    }
}
