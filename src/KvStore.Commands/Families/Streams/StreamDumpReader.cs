using System.Buffers.Binary;
using KvStore.Commands.Families.Streams.Storage;
using KvStore.Commands.Rdb;
using KvStore.Commands.Types;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Families.Streams;

/// <summary>
/// Reads the RDB encodings of a stream for RESTORE. A number in brackets is the first type that has the part.
/// <code>
/// stream   = count, { node }, length, last id, [19: first id, greatest deleted id, entries added],
///            count, { group }, [26: producers]
/// node     = string (raw id), string (listpack)
/// listpack = live entries, deleted entries, count, { shared field }, 0, { entry }
/// entry    = flags, ms and sequence relative to the node's, ( { value } | count, { field, value } ), element count
/// group    = name, last delivered id, [19: entries read], count, { raw id, time, deliveries },
///            count, { consumer }, [27: count, { raw id that XNACK released }]
/// consumer = name, time seen, [21: time active], count, { raw id }
/// producers = duration, size, count, { name, count, { name, id } }, ids added, duplicates
/// </code>
/// A raw id has 16 bytes and a time 8, the lowest first. All other numbers outside listpacks are RDB lengths.
/// </summary>
internal ref struct StreamDumpReader
{
    /// <summary>The type of Redis 7.0.</summary>
    public const byte WithCounters = 19;

    private const byte Original = 15;
    private const byte WithActiveTime = 21;
    private const byte WithProducers = 26;
    private const byte WithReleased = 27;

    private const int DeletedFlag = 1;
    private const int SharedFieldsFlag = 2;

    private readonly byte _type;
    private readonly DumpBudget _budget;
    private readonly List<(byte[] Name, byte[] Value)> _members = [];
    private readonly List<(StreamId Id, List<byte[]> Parts)> _entries = [];
    private ByteCursor _input;
    private string? _unsupported;

    private StreamDumpReader(byte type, ByteCursor input, DumpBudget budget)
    {
        (_type, _budget) = (type, budget);
        _input = input;
    }

    public static DumpedMembers? Read(DumpFormat format, ref ByteCursor input, DumpBudget budget)
    {
        if (format.Type is not (Original or WithCounters or WithActiveTime)
            && (format.IsValkey || format.Type is not (WithProducers or WithReleased)))
            return null;
        var reader = new StreamDumpReader(format.Type, input, budget);
        reader.ReadStream();
        input = reader._input;
        return new(reader._members, reader._unsupported);
    }

    private void ReadStream()
    {
        for (var left = Number(); HasMore(left); left--)
            ReadNode();
        Require(Number() == (ulong)_entries.Count);
        var state = new StreamState(Id(), StreamId.Zero, _entries.Count);
        if (_type >= WithCounters)
        {
            Id();
            state = new(state.LastId, Id(), (long)Number());
        }
        Require(_entries.Count == 0 || _entries[^1].Id <= state.LastId);
        var value = new byte[StreamState.Size];
        state.Write(value);
        Add(StreamNames.State, value);
        for (var i = 0; i < _entries.Count && !_input.HasFailed; i++)
            AddEntry(i, unchecked(state.EntriesAdded - _entries.Count + i + 1));
        var progress = new ReadProgress(state, _entries.Count == 0 ? StreamId.Zero : _entries[0].Id, _entries.Count);
        for (var left = Number(); HasMore(left); left--)
            ReadGroup(progress);
        if (_type >= WithProducers)
            SkipProducers();
    }

    private void ReadNode()
    {
        var name = Text();
        Require(name.Length == StreamId.Size);
        var first = StreamId.Read(name);
        var elements = new Queue<byte[]>(PackedList.ReadListpack(Text(), _budget) ?? []);
        var expected = _entries.Count + Integer(elements);
        Integer(elements);
        var shared = Take(elements, Integer(elements));
        Require(Integer(elements) == 0);
        while (elements.Count > 0 && !_input.HasFailed)
        {
            var flags = Integer(elements);
            var id = unchecked(
                new StreamId(first.Ms + (ulong)Integer(elements), first.Sequence + (ulong)Integer(elements)));
            var parts = (flags & SharedFieldsFlag) == 0
                ? Take(elements, 2 * Math.Clamp(Integer(elements), -1, int.MaxValue))
                : [.. shared.Zip(Take(elements, shared.Count)).SelectMany(static p => (byte[][])[p.First, p.Second])];
            Integer(elements);
            if ((flags & DeletedFlag) != 0)
                continue;
            // Equal ids are accepted: a partition can leave them in a stream of this store.
            Require(_entries.Count == 0 || _entries[^1].Id <= id);
            _entries.Add((id, parts));
        }
        Require(_entries.Count == expected);
    }

    private void AddEntry(int index, long number)
    {
        var (id, parts) = _entries[index];
        var size = StreamEntry.SizeOf(number) + parts.Sum(static part => (long)StreamEntry.SizeOf(part));
        Require(_budget.Allows((ulong)size));
        if (_input.HasFailed)
            return;
        var value = new byte[size];
        var rest = value.AsSpan();
        StreamEntry.Append(ref rest, number);
        foreach (var part in parts)
            StreamEntry.Append(ref rest, part);
        Span<byte> name = stackalloc byte[StreamNames.EntrySize];
        StreamNames.WriteEntry(name, id, new UInt128((ulong)index, 0));
        Add(name, value);
    }

    private void ReadGroup(ReadProgress progress)
    {
        var group = new GroupKey(Name(), generation: 0);
        var last = Id();
        var position = new GroupPosition(last, _type >= WithCounters ? (long)Number() : progress.CountUpTo(last));
        var definition = new byte[ConsumerGroup.DefinitionSize];
        ConsumerGroup.WriteDefinition(definition, group.Generation, position);
        Add(StreamNames.Group(group.Name), definition);
        var unowned = new Dictionary<StreamId, Delivery>();
        for (var left = Number(); HasMore(left); left--)
            Require(unowned.TryAdd(RawId(), new Delivery(Time(), (long)Number())));
        for (var left = Number(); HasMore(left); left--)
        {
            var consumer = Name();
            var seen = new byte[sizeof(long)];
            BinaryPrimitives.WriteInt64BigEndian(seen, Time());
            Add(StreamNames.Consumer(group, consumer), seen);
            if (_type >= WithActiveTime)
                Time();
            ReadOwned(group, consumer, unowned);
        }
        // Redis lists released entries under an empty name too. Any consumer can claim them.
        if (_type >= WithReleased)
            ReadOwned(group, [], unowned);
        Require(unowned.Count == 0);
    }

    private void ReadOwned(
        scoped GroupKey group, scoped ReadOnlySpan<byte> consumer, Dictionary<StreamId, Delivery> unowned)
    {
        for (var left = Number(); HasMore(left); left--)
        {
            var id = RawId();
            Require(unowned.Remove(id, out var delivery));
            var value = new byte[Delivery.Size];
            delivery.Write(value);
            Add(StreamNames.Pending(group, id, consumer), value);
            Add(StreamNames.PendingByConsumer(group, consumer, id), value);
        }
    }

    // They serve XADD's option IDMP, which Redis 7.0 does not have.
    private void SkipProducers()
    {
        Number();
        Number();
        for (var producers = Number(); HasMore(producers); producers--)
        {
            Text();
            for (var left = Number(); HasMore(left); left--)
            {
                Text();
                Id();
            }
        }
        Number();
        Number();
    }

    private void Add(scoped ReadOnlySpan<byte> name, byte[] value)
    {
        // Each entry repeats its node's shared fields, and each pending entry its group's and consumer's names.
        Require(_budget.TrySpend(name.Length + value.Length));
        _members.Add((name.ToArray(), value));
    }

    private List<byte[]> Take(Queue<byte[]> elements, long count)
    {
        Require(count >= 0 && count <= elements.Count);
        var taken = new List<byte[]>();
        while (taken.Count < count && !_input.HasFailed)
            taken.Add(elements.Dequeue());
        return taken;
    }

    private long Integer(Queue<byte[]> elements)
    {
        var value = 0L;
        Require(elements.TryDequeue(out var element) && AsciiInteger.TryParse(element, out value));
        return value;
    }

    private void Require(bool condition)
    {
        if (!condition)
            _input.Fail();
    }

    private readonly bool HasMore(ulong left) => left > 0 && !_input.HasFailed;

    private ulong Number() => RdbText.ReadLength(ref _input);

    private ReadOnlySpan<byte> Text() => RdbText.Read(ref _input, _budget);

    private ReadOnlySpan<byte> Name()
    {
        var name = Text();
        if (name.Length <= StreamNames.MaxNameBytes)
            return name;
        _unsupported = $"the name of a group or consumer exceeds {StreamNames.MaxNameBytes} bytes";
        _input.Fail();
        return [];
    }

    private StreamId Id() => new(Number(), Number());

    private StreamId RawId() => StreamId.Read(_input.Take(StreamId.Size));

    private long Time() => _input.LittleEndian(sizeof(long));
}
