using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace KvStore.Commands.Families.Streams.Storage;

/// <summary>How far a consumer group has read.</summary>
/// <param name="LastDelivered">Entries with a greater id are new to the group.</param>
/// <param name="EntriesRead">How many entries were added up to that id, or <see cref="Unknown"/>.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct GroupPosition(StreamId LastDelivered, long EntriesRead)
{
    public const int Size = StreamId.Size + sizeof(long);
    public const long Unknown = -1;

    public static GroupPosition Read(ReadOnlySpan<byte> value) =>
        new(StreamId.Read(value), value.Int64At(StreamId.Size));

    public void Write(Span<byte> value)
    {
        LastDelivered.Write(value);
        BinaryPrimitives.WriteInt64BigEndian(value[StreamId.Size..], EntriesRead);
    }
}

/// <summary>Counts what a group has read and has yet to read, with the same results as Redis 7.0.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct ReadProgress(StreamState State, StreamId FirstId, int Length)
{
    public ReadProgress(StoredStream stream)
        : this(stream.State, stream.Entries.FirstId, stream.Entries.Count)
    {
    }

    /// <summary>The position after an entry is delivered.</summary>
    public GroupPosition Advance(GroupPosition position, StreamId id) =>
        new(id, IsCountable(position, id) ? position.EntriesRead + 1
            : State.EntriesAdded == 0 ? position.EntriesRead
            : CountUpTo(id));

    /// <summary>How many entries the group has yet to read; null if deletions make that unknown.</summary>
    public long? LagOf(GroupPosition position)
    {
        if (State.EntriesAdded == 0)
            return 0;
        var read = IsCountable(position, position.LastDelivered)
            ? position.EntriesRead
            : CountUpTo(position.LastDelivered);
        return read == GroupPosition.Unknown ? null : State.EntriesAdded - read;
    }

    /// <summary>How many entries were added up to an id. It is known only at the two ends of the stream.</summary>
    public long CountUpTo(StreamId id)
    {
        if (State.EntriesAdded == 0 || id == State.LastId || (Length == 0 && id < State.LastId))
            return State.EntriesAdded;
        if (id > State.LastId || id > FirstId || HasGapFrom(FirstId))
            return GroupPosition.Unknown;
        return Math.Max(0, State.EntriesAdded - Length) + (id == FirstId ? 1 : 0);
    }

    private bool IsCountable(GroupPosition position, StreamId from) =>
        position.EntriesRead != GroupPosition.Unknown && !HasGapFrom(from);

    private bool HasGapFrom(StreamId id) => Length > 0 && State.MaxDeletedId >= FirstId && State.MaxDeletedId >= id;
}
