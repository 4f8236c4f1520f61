using KvStore.Commands.Values.Rdb;
using KvStore.DataTypes.Streams.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Streams;

/// <summary>
/// Reads the RDB encodings of a stream. A number in brackets is the first type that has the part.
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

    /// <summary>The type of Redis 7.2.</summary>
    public const byte WithActiveTime = 21;

    private const byte Original = 15;
    private const byte WithProducers = 26;
    private const byte WithReleased = 27;

    private const int DeletedFlag = 1;
    private const int SharedFieldsFlag = 2;

    private readonly byte _type;
    private readonly DumpBudget _budget;
    private readonly IStreamVisitor _visitor;
    private ByteCursor _input;
    private long _length;
    private StreamId _firstId;
    private StreamId _topId;

    private StreamDumpReader(byte type, ByteCursor input, DumpBudget budget, IStreamVisitor visitor)
    {
        (_type, _budget, _visitor) = (type, budget, visitor);
        _input = input;
    }

    public static bool CanRead(DumpFormat format) => format.Type is Original or WithCounters or WithActiveTime
        || (!format.IsValkey && format.Type is WithProducers or WithReleased);

    /// <summary>Reads a stream. It keeps one node, or the pending entries of one group, in memory at a time.</summary>
    public static void Read(DumpFormat format, ref ByteCursor input, DumpBudget budget, IStreamVisitor visitor)
    {
        var reader = new StreamDumpReader(format.Type, input, budget, visitor);
        reader.ReadStream();
        input = reader._input;
    }

    private void ReadStream()
    {
        for (var left = Number(); HasMore(left); left--)
            ReadNode();
        // Redis loads the stored length unchecked, and early versions could save a wrong one. The entries count.
        Number();
        var state = new StreamState(Id(), StreamId.Zero, _length);
        if (_type >= WithCounters)
        {
            Id();
            state = new(state.LastId, Id(), (long)Number());
        }
        Require(_topId <= state.LastId);
        if (_input.HasFailed)
            return;
        _visitor.State(state);
        var progress = new ReadProgress(state, _firstId, (int)Math.Min(_length, int.MaxValue));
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
        var elements = new Queue<byte[]>(RdbText.ReadPacked(ref _input, _budget, PackedList.ReadListpack));
        if (_budget.IsTooLong)
            return;
        var expected = _length + Integer(elements);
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
            Require(_topId <= id);
            _topId = id;
            if (_length++ == 0)
                _firstId = id;
            _visitor.Entry(id, parts);
        }
        Require(_length == expected);
    }

    private void ReadGroup(ReadProgress progress)
    {
        var name = Text().ToArray();
        var last = Id();
        _visitor.Group(name, new(last, _type >= WithCounters ? (long)Number() : progress.CountUpTo(last)));
        var unowned = new Dictionary<StreamId, Delivery>();
        for (var left = Number(); HasMore(left); left--)
            Require(unowned.TryAdd(RawId(), new Delivery(Time(), (long)Number())));
        for (var left = Number(); HasMore(left); left--)
        {
            var consumer = Text().ToArray();
            var seenAtMs = Time();
            _visitor.Consumer(consumer, new(seenAtMs, _type >= WithActiveTime ? Time() : seenAtMs));
            ReadOwned(consumer, unowned);
        }
        // Redis lists released entries under an empty name too. Any consumer can claim them.
        if (_type >= WithReleased)
            ReadOwned([], unowned);
        Require(unowned.Count == 0);
    }

    private void ReadOwned(byte[] consumer, Dictionary<StreamId, Delivery> unowned)
    {
        for (var left = Number(); HasMore(left); left--)
        {
            var id = RawId();
            Require(unowned.Remove(id, out var delivery));
            _visitor.Pending(id, consumer, delivery);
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

    private StreamId Id() => new(Number(), Number());

    private StreamId RawId() => StreamId.Read(_input.Take(StreamId.Size));

    private long Time() => _input.LittleEndian(sizeof(long));
}

/// <summary>Receives the parts of a dumped stream: <c>{ Entry } State { Group { Consumer | Pending } }</c>.</summary>
internal interface IStreamVisitor
{
    /// <summary>An entry, with its names and values in turn.</summary>
    void Entry(StreamId id, List<byte[]> parts);

    void State(StreamState state);

    void Group(byte[] name, GroupPosition position);

    void Consumer(byte[] name, ConsumerTimes times);

    /// <summary>A pending entry of the last group. The consumer's name is empty if XNACK released the entry.</summary>
    void Pending(StreamId id, byte[] consumer, Delivery delivery);
}
