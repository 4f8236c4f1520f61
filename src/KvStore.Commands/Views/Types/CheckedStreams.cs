using System.Buffers.Binary;
using KvStore.Core.Memory;
using KvStore.Core.Storage;

namespace KvStore.Commands.Views.Types;

/// <summary>
/// A cache of how far each consumer group is known to have missed no entry, so that a read need not search the stream.
/// It observes the keyspace while it has any, and lowers a bound when an entry arrives below it. Used on the store's
/// turn.
/// </summary>
internal sealed class CheckedStreams(ChangeFeed changes) : IChangeListener
{
    /// <summary>The name of a stream's entry begins with this byte and the entry's id.</summary>
    public const byte EntryTag = 0xFF;

    /// <summary>About 100,000 streams. Beyond it the cache is emptied, and each group is searched once more.</summary>
    private const long MaxBytes = 48 << 20;

    private const int StreamBytes = 300;
    private const int GroupBytes = 130;

    private readonly Dictionary<byte[], CheckedStream> _streams = new(BytesComparer.Instance);
    private byte[] _name = [];
    private long _bytes;

    /// <summary>The bound of a group. It starts at the floor whenever that or the generation has changed.</summary>
    public Bound Of(StorageKey key, scoped ReadOnlySpan<byte> group, UInt128 generation, UInt128 floor)
    {
        if (_bytes > MaxBytes)
            Clear();
        var name = key.In(ref _name);
        if (!_streams.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(name, out var stream))
        {
            if (_streams.Count == 0)
                changes.SubscribeEarly(this);
            _streams.Add(name.ToArray(), stream = new CheckedStream());
            _bytes += name.Length + StreamBytes;
        }
        var groups = stream.Groups.GetAlternateLookup<ReadOnlySpan<byte>>();
        if (groups.TryGetValue(group, out var bound) && bound.Origin == (generation, floor))
            return bound;
        _bytes += bound is null ? group.Length + GroupBytes : 0;
        return groups[group] = new Bound(stream, (generation, floor));
    }

    public void Clear()
    {
        if (_streams.Count > 0)
            changes.Unsubscribe(this);
        _streams.Clear();
        _bytes = 0;
    }

    /// <inheritdoc/>
    public void OnChange(in Change change)
    {
        if (change.AffectsAllKeys)
            Clear();
        if (change is not { Kind: ChangeKind.Written, Entry.Kind: EntryKind.Value }
            || !StorageKey.NamesMember(change.Name))
            return;
        var name = StorageKey.Parse(change.Name);
        if (name is not { Collection: KeyType.Stream, Member: [EntryTag, .. var rest] }
            || !_streams.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(name.Owner.In(ref _name), out var stream)
            || !BinaryPrimitives.TryReadUInt128BigEndian(rest, out var id)
            || id > stream.Highest)
            return;
        foreach (var bound in stream.Groups.Values)
            bound.LowerBelow(id);
    }

    /// <summary>The id up to which a group has passed all entries that this replica has.</summary>
    public sealed class Bound(CheckedStream stream, (UInt128 Generation, UInt128 Floor) origin)
    {
        public (UInt128 Generation, UInt128 Floor) Origin => origin;

        public UInt128 Id { get; private set; } = origin.Floor;

        public void RaiseTo(UInt128 id)
        {
            Id = UInt128.Max(Id, id);
            stream.Highest = UInt128.Max(stream.Highest, id);
        }

        public void LowerBelow(UInt128 id)
        {
            if (id <= Id && id > origin.Floor)
                Id = id - 1;
        }
    }

    /// <summary>The bounds of one stream's groups.</summary>
    public sealed class CheckedStream
    {
        public Dictionary<byte[], Bound> Groups { get; } = new(BytesComparer.Instance);

        /// <summary>No bound was raised above this id.</summary>
        public UInt128 Highest { get; set; }
    }
}
