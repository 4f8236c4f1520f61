using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views.Types;
using KvStore.DataTypes.Streams.Storage;

namespace KvStore.DataTypes.Streams;

/// <summary>Builds the members of a dumped stream, for RESTORE.</summary>
internal sealed class RestoredStream(DumpBudget budget) : IStreamVisitor
{
    private readonly List<(byte[] Name, byte[] Value)> _members = [];

    // An entry's number depends on the stream's state, which follows the entries.
    private readonly List<(StreamId Id, List<byte[]> Parts)> _entries = [];
    private byte[] _group = [];
    private string? _unsupported;

    private bool IsRefused => _unsupported is not null || budget.IsExceeded || budget.IsTooLong;

    private GroupKey LastGroup => new(_group, generation: 0);

    public static DumpedMembers? Read(DumpFormat format, ref ByteCursor input, DumpBudget budget)
    {
        if (!StreamDumpReader.CanRead(format))
            return null;
        var stream = new RestoredStream(budget);
        StreamDumpReader.Read(format, ref input, budget, stream);
        // The pending entries come by consumer, and a run fills its pages only in ascending order.
        if (!stream._members.Zip(stream._members.Skip(1), Compare).All(static order => order < 0))
            stream._members.Sort(Compare);
        return new(stream._members, stream._unsupported);
    }

    private static int Compare((byte[] Name, byte[] Value) one, (byte[] Name, byte[] Value) other) =>
        one.Name.AsSpan().SequenceCompareTo(other.Name);

    public void Entry(StreamId id, List<byte[]> parts) => _entries.Add((id, parts));

    public void State(StreamState state)
    {
        var value = new byte[StreamState.Size];
        state.Write(value);
        Add(StreamNames.State, value);
        for (var i = 0; i < _entries.Count && !IsRefused; i++)
            AddEntry(i, unchecked(state.EntriesAdded - _entries.Count + i + 1));
    }

    public void Group(byte[] name, GroupPosition position)
    {
        if (!Accepts(name))
            return;
        _group = name;
        var definition = new byte[ConsumerGroup.DefinitionSize];
        ConsumerGroup.WriteDefinition(definition, LastGroup.Generation, position);
        Add(StreamNames.Group(name), definition);
    }

    public void Consumer(byte[] name, ConsumerTimes times)
    {
        if (Accepts(name))
            Add(StreamNames.Consumer(LastGroup, name), times.Write(stackalloc byte[ConsumerTimes.MaxSize]).ToArray());
    }

    public void Pending(StreamId id, byte[] consumer, Delivery delivery)
    {
        if (IsRefused)
            return;
        var value = new byte[Delivery.Size];
        delivery.Write(value);
        Add(StreamNames.Pending(LastGroup, id, consumer), value);
        Add(StreamNames.PendingByConsumer(LastGroup, consumer, id), value);
    }

    private void AddEntry(int index, long number)
    {
        var (id, parts) = _entries[index];
        var size = StreamEntry.SizeOf(number) + parts.Sum(static part => (long)StreamEntry.SizeOf(part));
        if (!budget.Allows((ulong)size))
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

    private bool Accepts(byte[] name)
    {
        if (!IsRefused && name.Length > StreamNames.MaxNameBytes)
            _unsupported = $"the name of a group or consumer exceeds {StreamNames.MaxNameBytes} bytes";
        return !IsRefused;
    }

    private void Add(ReadOnlySpan<byte> name, byte[] value)
    {
        // Each entry repeats its node's shared fields, and each pending entry its group's and consumer's names.
        if (budget.TrySpend(name.Length + value.Length))
            _members.Add((name.ToArray(), value));
    }
}
