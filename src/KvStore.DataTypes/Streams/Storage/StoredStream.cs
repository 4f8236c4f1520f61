using System.Buffers.Binary;
using System.Runtime.InteropServices;
using KvStore.Commands.Execution;
using KvStore.Commands.Views;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Runs;
using KvStore.Core.Versioning;

namespace KvStore.DataTypes.Streams.Storage;

/// <summary>The stream under a key, which need not exist. It stays valid across writes.</summary>
internal readonly ref struct StoredStream(ICollections streams, ReadOnlySpan<byte> key)
{
    private readonly ReadOnlySpan<byte> _key = key;

    /// <summary>The stream that an argument names.</summary>
    public StoredStream(scoped ref CommandContext context, int index)
        : this(context.Keyspace.Collections(KeyType.Stream), context[index])
    {
    }

    public ReadOnlySpan<byte> Key => _key;

    public MemberList Members => streams.Members(_key);

    public bool Exists => streams.Count(_key) > 0;

    public EntryList Entries => new(Members);

    public StreamState State => StreamState.Of(Members);

    public EntryList EntriesWith(StreamId id) => EntryList.WithId(Members, id);

    public bool TryGet(ReadOnlySpan<byte> name, out ReadOnlySpan<byte> value)
    {
        var exists = streams.TryGet(_key, name, out var entry);
        value = exists ? entry.Value : [];
        return exists;
    }

    /// <summary>The version of a member; None if it is absent.</summary>
    public VersionStamp VersionOf(scoped ReadOnlySpan<byte> name) =>
        streams.TryGet(_key, name, out var entry) ? entry.Version : VersionStamp.None;

    public void Set(scoped ReadOnlySpan<byte> name, scoped ReadOnlySpan<byte> value) => streams.Set(_key, name, value);

    public bool Delete(scoped ReadOnlySpan<byte> name) => streams.Delete(_key, name);

    /// <summary>Deletes members by rank.</summary>
    public void Delete(int first, int count) => streams.DeleteRange(_key, first, count);

    public MemberBatch NewDeletions() => streams.NewBatch(EntryKind.Deleted);

    public void Delete(MemberBatch names) => streams.Write(_key, names);

    /// <summary>Stores the state. This member also keeps a stream without entries in existence.</summary>
    public void Save(StreamState state)
    {
        Span<byte> value = stackalloc byte[StreamState.Size];
        state.Write(value);
        Set(StreamNames.State, value);
    }

    /// <summary>How many members sort before the end of those with a prefix. Overwrites the prefix.</summary>
    public static int RankAfter(MemberList members, Span<byte> prefix) => members.LowerBound(After(prefix));

    /// <summary>The least name after all those with a prefix. Overwrites the prefix.</summary>
    public static Span<byte> After(Span<byte> prefix)
    {
        // No prefix begins with the entry tag, so there is a byte to increment.
        var last = prefix.LastIndexOfAnyExcept(byte.MaxValue);
        prefix[last]++;
        return prefix[..(last + 1)];
    }

    /// <summary>The ranks of the members with a prefix. Overwrites the prefix.</summary>
    public static (int First, int Count) RanksOf(MemberList members, Span<byte> prefix)
    {
        var first = members.LowerBound(prefix);
        return (first, RankAfter(members, prefix) - first);
    }
}

/// <summary>The counters of a stream, which outlast its entries.</summary>
/// <param name="LastId">New entries get a greater id.</param>
/// <param name="MaxDeletedId">The greatest id that XDEL removed.</param>
/// <param name="EntriesAdded">How many entries were ever added; after a partition, by the side of the last one.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct StreamState(StreamId LastId, StreamId MaxDeletedId, long EntriesAdded)
{
    public const int Size = (2 * StreamId.Size) + sizeof(long);

    /// <summary>The stored state, brought up to date from the last entry if that was added since.</summary>
    public static StreamState Of(MemberList members)
    {
        if (members.Count == 0)
            return default;
        var state = members.NameAt(0).SequenceEqual(StreamNames.State) ? Read(members[0].Value) : default;
        var last = members[members.Count - 1];
        if (last.Name is not [StreamNames.EntryTag, ..])
            return state;
        var entry = new StreamEntry(last);
        return entry.Id > state.LastId ? new(entry.Id, state.MaxDeletedId, entry.Number) : state;
    }

    public void Write(Span<byte> value)
    {
        LastId.Write(value);
        MaxDeletedId.Write(value[StreamId.Size..]);
        BinaryPrimitives.WriteInt64BigEndian(value[(2 * StreamId.Size)..], EntriesAdded);
    }

    private static StreamState Read(ReadOnlySpan<byte> value) =>
        new(StreamId.Read(value), StreamId.Read(value.From(StreamId.Size)), value.Int64At(2 * StreamId.Size));
}
