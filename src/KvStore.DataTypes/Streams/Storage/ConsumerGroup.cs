using System.Buffers.Binary;
using KvStore.Commands.Views;
using KvStore.Core.Storage;

namespace KvStore.DataTypes.Streams.Storage;

/// <summary>
/// A consumer group. It stays valid across writes, unless its name points into the keyspace. Only XGROUP CREATE and
/// DESTROY write the member that defines it, so using a group on one side of a partition never undoes them.
/// </summary>
internal readonly ref struct ConsumerGroup
{
    public const int DefinitionSize = StreamNames.StampSize + GroupPosition.Size;

    private readonly StoredStream _stream;
    private readonly GroupKey _key;
    private readonly GroupPosition _initial;

    private ConsumerGroup(StoredStream stream, ReadOnlySpan<byte> name, ReadOnlySpan<byte> definition)
    {
        _stream = stream;
        BinaryPrimitives.TryReadUInt128BigEndian(definition, out var generation);
        _key = new GroupKey(name, generation);
        _initial = GroupPosition.Read(definition.From(StreamNames.StampSize));
    }

    public ReadOnlySpan<byte> Name => _key.Name;

    public GroupKey Key => _key;

    public StoredStream Stream => _stream;

    public GroupPosition Position => _stream.TryGet(StreamNames.Part(_key, GroupPart.Position), out var value)
        ? GroupPosition.Read(value)
        : _initial;

    public static int CountIn(StoredStream stream) => StoredStream.RanksOf(stream.Members, StreamNames.Group([])).Count;

    /// <summary>A group by its rank among the groups of a stream; valid until the next write.</summary>
    public static ConsumerGroup At(StoredStream stream, int index)
    {
        var members = stream.Members;
        var member = members[members.LowerBound([StreamNames.GroupTag]) + index];
        return new(stream, member.Name[1..], member.Value);
    }

    public static bool TryFind(StoredStream stream, ReadOnlySpan<byte> name, out ConsumerGroup group)
    {
        var exists = stream.TryGet(StreamNames.Group(name), out var definition);
        group = new(stream, name, definition);
        return exists;
    }

    public static void WriteDefinition(Span<byte> value, UInt128 generation, GroupPosition position)
    {
        BinaryPrimitives.WriteUInt128BigEndian(value, generation);
        position.Write(value[StreamNames.StampSize..]);
    }

    public static void Create(StoredStream stream, GroupKey key, GroupPosition position)
    {
        Span<byte> value = stackalloc byte[DefinitionSize];
        WriteDefinition(value, key.Generation, position);
        stream.Set(StreamNames.Group(key.Name), value);
        DeleteParts(stream, key.Name);
    }

    public void Destroy()
    {
        _stream.Delete(StreamNames.Group(Name));
        DeleteParts(_stream, Name);
    }

    public void MoveTo(GroupPosition position)
    {
        Span<byte> value = stackalloc byte[GroupPosition.Size + StreamId.Size];
        position.Write(value);
        position.Floor.Write(value[GroupPosition.Size..]);
        _stream.Set(StreamNames.Part(_key, GroupPart.Position), value);
    }

    /// <summary>
    /// The consumers in the order of their names. After a merge, entries may be pending for a consumer that was
    /// deleted: it is listed too, so that they can be found.
    /// </summary>
    public List<(byte[] Name, ConsumerTimes Times)> Consumers() =>
        Owners().FindAll(static owner => owner is not ([], { SeenAtMs: 0 }));

    /// <summary>As <see cref="Consumers"/>, with the nameless owner of the entries that XNACK has released.</summary>
    public List<(byte[] Name, ConsumerTimes Times)> Owners()
    {
        var members = _stream.Members;
        var prefixLength = StreamNames.PartLength(_key);
        var consumers = new List<(byte[] Name, ConsumerTimes Times)>();
        var (first, count) = StoredStream.RanksOf(members, StreamNames.Part(_key, GroupPart.Consumer));
        foreach (var member in members.Forward(first, count))
            consumers.Add((member.Name[prefixLength..].ToArray(), ConsumerTimes.Read(member.Value)));
        var pending = PendingByConsumer();
        for (var i = 0; i < pending.Count; i += Math.Max(1, PendingOf(pending[i].Consumer).Count))
        {
            if (!HasConsumer(pending[i].Consumer))
                consumers.Add((pending[i].Consumer.ToArray(), new(pending[i].Delivery.AtMs)));
        }
        consumers.Sort(static (a, b) => a.Name.AsSpan().SequenceCompareTo(b.Name));
        return consumers;
    }

    public bool HasConsumer(scoped ReadOnlySpan<byte> consumer) =>
        _stream.TryGet(StreamNames.Consumer(_key, consumer), out _);

    /// <summary>Records that a consumer was seen, and whether it got pending entries. True if it is new.</summary>
    public bool Touch(scoped ReadOnlySpan<byte> consumer, long nowMs, bool isActive, ReplicaFacts replica)
    {
        var name = StreamNames.Consumer(_key, consumer);
        var exists = _stream.TryGet(name, out var value);
        var stored = exists ? ConsumerTimes.Read(value) : new(ConsumerTimes.Never);
        var times = new ConsumerTimes(nowMs, isActive ? nowMs : stored.ActiveAtMs);
        if (!exists || (isActive ? times != stored : stored.IsStaleAt(nowMs)))
            _stream.Set(name, times.Write(stackalloc byte[ConsumerTimes.MaxSize]));
        return !exists;
    }

    /// <summary>Deletes a consumer with its pending entries, and returns how many those were.</summary>
    public int DeleteConsumer(scoped ReadOnlySpan<byte> consumer)
    {
        var first = _stream.Members.LowerBound(StreamNames.PendingByConsumer(_key, consumer, StreamId.Zero));
        var count = PendingOf(consumer).Count;
        using var byId = _stream.NewDeletions();
        foreach (var pending in _stream.Members.Forward(first, count))
            byId.Add(StreamNames.Pending(_key, StreamId.Read(pending.Name[^StreamId.Size..]), consumer));
        _stream.Delete(first, count);
        _stream.Delete(byId);
        _stream.Delete(StreamNames.Consumer(_key, consumer));
        return count;
    }

    public PendingList Pending() => Pending(StreamId.Zero, StreamId.Max);

    /// <summary>The pending entries with one id: at most one, except after a partition.</summary>
    public PendingList Pending(StreamId id)
    {
        var members = _stream.Members;
        var prefix = StreamNames.Pending(_key, id);
        var first = members.LowerBound(prefix);
        var end = members.LowerBoundFrom(first, StoredStream.After(prefix));
        return new(members, first, end, StreamNames.PartLength(_key));
    }

    public PendingList Pending(StreamId start, StreamId end)
    {
        var members = _stream.Members;
        var first = members.LowerBound(StreamNames.Pending(_key, start));
        return Between(members, first, StreamNames.Pending(_key, end));
    }

    /// <summary>The pending entries of all consumers, one consumer after the other.</summary>
    public PendingList PendingByConsumer()
    {
        var members = _stream.Members;
        var (first, count) = StoredStream.RanksOf(members, StreamNames.Part(_key, GroupPart.PendingByConsumer));
        return new(members, first, first + count, StreamNames.PartLength(_key));
    }

    public PendingList PendingOf(scoped ReadOnlySpan<byte> consumer) =>
        PendingOf(consumer, StreamId.Zero, StreamId.Max);

    public PendingList PendingOf(scoped ReadOnlySpan<byte> consumer, StreamId start, StreamId end)
    {
        var members = _stream.Members;
        var first = members.LowerBound(StreamNames.PendingByConsumer(_key, consumer, start));
        return Between(members, first, StreamNames.PendingByConsumer(_key, consumer, end));
    }

    /// <summary>Makes an id pending for this consumer and for no other.</summary>
    public void Assign(StreamId id, scoped ReadOnlySpan<byte> consumer, Delivery delivery)
    {
        var owners = Pending(id);
        for (var i = owners.Count - 1; i >= 0; i--)
        {
            // A release invalidates the list.
            var owner = (i == owners.Count - 1 ? owners : Pending(id))[i].Consumer;
            if (!owner.SequenceEqual(consumer))
                Release(id, owner);
        }
        // Both members are always written, so that an acknowledgement on another side wins or loses against both.
        Span<byte> value = stackalloc byte[Delivery.Size];
        delivery.Write(value);
        _stream.Set(StreamNames.Pending(_key, id, consumer), value);
        _stream.Set(StreamNames.PendingByConsumer(_key, consumer, id), value);
    }

    /// <summary>Makes an id pending for no consumer. False if it was not pending.</summary>
    public bool Acknowledge(StreamId id)
    {
        var owners = Pending(id);
        for (var i = 0; i < owners.Count; i++)
            Release(id, (i == 0 ? owners : Pending(id))[0].Consumer);
        return owners.Count > 0;
    }

    // Includes the parts of earlier generations, which a merge may have left.
    private static void DeleteParts(StoredStream stream, ReadOnlySpan<byte> name)
    {
        var (first, count) = StoredStream.RanksOf(stream.Members, StreamNames.AllParts(name));
        stream.Delete(first, count);
    }

    private PendingList Between(MemberList members, int first, scoped Span<byte> last) =>
        new(members, first, StoredStream.RankAfter(members, last), StreamNames.PartLength(_key));

    private void Release(StreamId id, scoped ReadOnlySpan<byte> consumer)
    {
        // The consumer may point into the keyspace, so both names are made before the first write.
        var byConsumer = StreamNames.PendingByConsumer(_key, consumer, id);
        _stream.Delete(StreamNames.Pending(_key, id, consumer));
        _stream.Delete(byConsumer);
    }
}
