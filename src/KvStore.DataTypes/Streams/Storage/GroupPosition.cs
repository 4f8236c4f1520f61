using System.Buffers.Binary;
using System.Runtime.InteropServices;
using KvStore.Core.Storage;

namespace KvStore.DataTypes.Streams.Storage;

/// <summary>How far a consumer group has read.</summary>
/// <param name="LastDelivered">Entries with a greater id are new to the group.</param>
/// <param name="EntriesRead">How many entries were added up to that id, or <see cref="Unknown"/>.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct GroupPosition(StreamId LastDelivered, long EntriesRead)
{
    public const int Size = StreamId.Size + sizeof(long);
    public const long Unknown = -1;

    /// <summary>
    /// Where the group was last placed by a command that skips entries. Above it and up to <see cref="LastDelivered"/>,
    /// an entry without a delivery mark has arrived late. A position that is stored without one is its own floor.
    /// </summary>
    public StreamId Floor { get; init; } = LastDelivered;

    public static GroupPosition Read(ReadOnlySpan<byte> value) =>
        new(StreamId.Read(value), value.Int64At(StreamId.Size))
        {
            Floor = StreamId.Read(value.Length >= Size + StreamId.Size ? value[Size..] : value),
        };

    public void Write(Span<byte> value)
    {
        LastDelivered.Write(value);
        BinaryPrimitives.WriteInt64BigEndian(value[StreamId.Size..], EntriesRead);
    }
}

/// <summary>Counts what a group has read and has yet to read. A count is unknown where it is in Redis.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct ReadProgress(StreamState State, StreamId FirstId, int Length)
{
    public ReadProgress(StoredStream stream)
        : this(stream.Members)
    {
    }

    private ReadProgress(MemberList members)
        : this(StreamState.Of(members), new EntryList(members))
    {
    }

    private ReadProgress(StreamState state, EntryList entries)
        : this(state, entries.FirstId, entries.Count)
    {
    }

    /// <summary>The position after the next entry is delivered, which so many others follow.</summary>
    public GroupPosition Advance(GroupPosition position, StreamId id, int following)
    {
        // Entries that were trimmed or deleted before the group reached them count as read.
        var mayHaveSkipped = position.LastDelivered < FirstId || State.MaxDeletedId >= position.LastDelivered;
        var read = !IsCountable(position, id) ? (State.EntriesAdded == 0 ? position.EntriesRead : CountUpTo(id))
            : mayHaveSkipped ? Math.Max(0, State.EntriesAdded - following)
            : position.EntriesRead + 1;
        return position with { LastDelivered = id, EntriesRead = read };
    }

    /// <summary>Whether Redis reports a lag. Deletions and an unknown count of read entries can prevent that.</summary>
    public bool HasLag(GroupPosition position) => Length == 0
        || IsCountable(position, position.LastDelivered)
        || CountUpTo(position.LastDelivered) != GroupPosition.Unknown;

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
