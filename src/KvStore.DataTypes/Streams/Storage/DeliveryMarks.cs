using System.Buffers.Binary;
using System.Runtime.InteropServices;
using KvStore.Commands.Views;
using KvStore.Core;
using KvStore.Core.Versioning;

namespace KvStore.DataTypes.Streams.Storage;

/// <summary>The greatest id and the greatest clock among the delivered entries of one writer.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct DeliveryMark(StreamId Id, ulong Clock)
{
    public const int Size = StreamId.Size + sizeof(ulong);

    public static DeliveryMark Read(ReadOnlySpan<byte> value) =>
        new(StreamId.Read(value), (ulong)value.Int64At(StreamId.Size));

    public bool Covers(DeliveryMark other) => other.Id <= Id && other.Clock <= Clock;

    public DeliveryMark With(DeliveryMark other) => new(other.Id > Id ? other.Id : Id, Math.Max(Clock, other.Clock));

    public void Write(Span<byte> value)
    {
        Id.Write(value);
        BinaryPrimitives.WriteUInt64BigEndian(value[StreamId.Size..], Clock);
    }
}

/// <summary>
/// Records which entries a group has been given, as a version vector does: by a mark for each writer. Each reading
/// incarnation stores its own marks, so a merge keeps those of both sides. An entry that is delivered while earlier
/// writes of its writer may be missing gets a mark of its own instead. Deliveries must be in the order of their ids.
/// </summary>
internal ref struct DeliveryMarks(ConsumerGroup group, ReplicaFacts replica)
{
    private readonly ConsumerGroup _group = group;

    // The mark that Add is raising, until Save.
    private (ulong Writer, DeliveryMark Mark)? _raised;

    /// <summary>The mark of each writer, over all readers.</summary>
    public static Dictionary<ulong, DeliveryMark> Load(ConsumerGroup group)
    {
        var marks = new Dictionary<ulong, DeliveryMark>();
        var members = group.Stream.Members;
        var (first, count) = StoredStream.RanksOf(members, StreamNames.Part(group.Key, GroupPart.Mark));
        foreach (var member in members.Forward(first, count))
        {
            var writer = (ulong)member.Name.Int64At(StreamNames.PartLength(group.Key));
            marks[writer] = marks.GetValueOrDefault(writer).With(DeliveryMark.Read(member.Value));
        }
        return marks;
    }

    /// <summary>Marks an entry as delivered. It may write, which invalidates the entry.</summary>
    public void Add(scoped StreamEntry entry)
    {
        var (writer, mark) = (entry.Writer, new DeliveryMark(entry.Id, entry.Clock));
        if (writer != replica.Incarnation.Value && !replica.HasAllBefore(_group.Stream.VersionOf(entry.Name)))
        {
            _group.Stream.Set(StreamNames.MarkOfEntry(_group.Key, entry.Name), []);
            return;
        }
        if (_raised?.Writer != writer)
            Save();
        _raised = (writer, mark.With(_raised?.Mark ?? default));
    }

    /// <summary>Writes what was added.</summary>
    public void Save()
    {
        if (_raised is not var (writer, mark))
            return;
        _raised = null;
        var name = StreamNames.Mark(_group.Key, writer, replica.Incarnation.Value);
        var exists = _group.Stream.TryGet(name, out var stored);
        Span<byte> value = stackalloc byte[DeliveryMark.Size];
        mark.With(DeliveryMark.Read(stored)).Write(value);
        _group.Stream.Set(name, value);
        if (!exists)
            DeleteSpent();
    }

    // A mark is spent when its entries are gone, and neither its writer nor its reader can still be heard from.
    private readonly void DeleteSpent()
    {
        var stream = _group.Stream;
        var (firstId, prefix) = (stream.Entries.FirstId, StreamNames.PartLength(_group.Key));
        foreach (var part in (ReadOnlySpan<GroupPart>)[GroupPart.Mark, GroupPart.MarkOfEntry])
        {
            var (first, count) = StoredStream.RanksOf(stream.Members, StreamNames.Part(_group.Key, part));
            for (var rank = first + count - 1; rank >= first; rank--)
            {
                var member = stream.Members[rank];
                var rest = member.Name[prefix..];
                var isSpent = part == GroupPart.Mark
                    ? StreamId.Read(member.Value) < firstId && IsGone(rest, 0) && IsGone(rest, sizeof(ulong))
                    : StreamId.Read(rest) < firstId && IsGone(rest, StreamId.Size + sizeof(ulong));
                if (isSpent)
                    stream.Delete(member.Name);
            }
        }
    }

    private readonly bool IsGone(ReadOnlySpan<byte> name, int offset) =>
        replica.HasAllBefore(new VersionStamp(ulong.MaxValue, new IncarnationId((ulong)name.Int64At(offset))));
}
