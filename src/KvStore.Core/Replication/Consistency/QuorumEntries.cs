using KvStore.Core.Memory;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Entries;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Streams;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Consistency;

/// <summary>
/// The entries that voters tell each other of: named by records, and taken in beside the numbered stream under the
/// versions that they have. The flush version is one of them, since it says something of every key.
/// </summary>
internal sealed class QuorumEntries(LogQueue log, Contents contents, MutationStream stream)
{
    /// <summary>The version that is held of a key; None for nothing.</summary>
    public VersionStamp VersionOf(bool isFlush, ReadOnlySpan<byte> key) =>
        isFlush ? contents.Keyspace.FlushVersion
            : contents.Keyspace.TryGet(key, out var entry) ? entry.Version
            : VersionStamp.None;

    /// <summary>The version up to which nothing is held of a key that is absent, since it was collected.</summary>
    public VersionStamp Absent => contents.Absent;

    /// <summary>
    /// Whether a key reads as absent here since its time has come, by this replica's clock alone.
    /// </summary>
    public bool HasExpired(ReadOnlySpan<byte> key, long nowMs) =>
        contents.Keyspace.TryGet(key, out var entry)
        && entry.Kind != EntryKind.Deleted
        && (entry.IsLapsed
            || (contents.Keyspace.RuleOf(key).DeadlineOf(entry.Version, entry.ExpiresAtMs) is not 0 and var deadlineMs
                && deadlineMs <= nowMs));

    /// <inheritdoc cref="Contents.IsCollection"/>
    public bool IsCollection(ReadOnlySpan<byte> key) => contents.IsCollection(key);

    /// <summary>Whether clients see a string under a key.</summary>
    public bool IsString(ReadOnlySpan<byte> key) => contents.TryGet(key, out _);

    /// <summary>The key of the collection that a member belongs to; both are names in the keyspace.</summary>
    public static byte[] OwnerOf(ReadOnlySpan<byte> member) => StorageKey.Parse(member).Owner.ToArray();

    /// <inheritdoc cref="Keyspace.NextRandom"/>
    public ulong NextRandom() => contents.Keyspace.NextRandom();

    /// <summary>How many bytes the value takes that is held of a key.</summary>
    public int SizeOf(ReadOnlySpan<byte> key) =>
        contents.Keyspace.TryGet(key, out var entry) ? entry.Value.Length : 0;

    /// <summary>
    /// Adds the question for a key: its name, and the version that is held here. Of one that is absent, what is older
    /// than the deletions that were forgotten here is not wanted: it would be refused. One that is a collection here is
    /// named as a value: no member of it is wanted to learn that there is one. But for a collection that hides a
    /// string, which is deleted with the last member: it must be the last one everywhere.
    /// </summary>
    public void AddQuestion(ref RecordBuffer buffer, bool isFlush, ReadOnlySpan<byte> key)
    {
        var kind = isFlush ? RecordKind.Flush
            : contents.IsCollection(key) && !HidesString(key) ? RecordKind.Value
            : RecordKind.Deleted;
        var version = VersionOf(isFlush, key);
        if (version == VersionStamp.None && !isFlush)
            version = RefusedUpTo(key);
        // Any deadline tells the voters that the value has expired here.
        var deadlineMs = !isFlush && contents.Keyspace.TryGet(key, out var entry) && entry.IsLapsed ? 1 : 0;
        buffer.Add(new EntryRecord(kind, version, VersionStamp.None, deadlineMs, key, []), IncarnationId.None);
    }

    /// <summary>Adds what is held of a key, if anything is.</summary>
    public void AddEntry(ref RecordBuffer buffer, bool isFlush, ReadOnlySpan<byte> key)
    {
        if (isFlush && contents.Keyspace.FlushVersion is var version && version != VersionStamp.None)
            buffer.Add(
                new EntryRecord(RecordKind.Flush, version, VersionStamp.None, 0, [], []), IncarnationId.None);
        else if (!isFlush && contents.Keyspace.TryGet(key, out var entry))
            buffer.Add(EntryRecord.Of(key, entry), IncarnationId.None);
    }

    /// <summary>
    /// Adds the expiry entries of the keys in a question, and the renewed values that have expired at the asker. A
    /// question does not name their versions, so they are sent each time, as far as there is room.
    /// </summary>
    public void AddRenewals(ref RecordBuffer buffer, QuorumRead question, int limitBytes)
    {
        var rest = question.Records.Span;
        for (var i = 0; i < question.Count && buffer.Length < limitBytes; i++)
        {
            var asked = EntryRecord.Read(ref rest, IncarnationId.None);
            if (asked.Kind == RecordKind.Flush || !contents.Keyspace.RuleOf(asked.Key).Exists)
                continue;
            AddEntry(ref buffer, isFlush: false, StorageKey.Parse(asked.Key).Expiry.ToArray());
            if (asked.ExpiresAtMs != 0
                && VersionOf(isFlush: false, asked.Key) == asked.Version
                && buffer.Length < limitBytes)
                AddEntry(ref buffer, isFlush: false, asked.Key);
        }
    }

    /// <summary>
    /// Adds a member of each collection that the asker does not see: it must know of the key, to delete it for
    /// instance. The next question may draw the same members again, so they are bounded by a whole frame and come after
    /// all else.
    /// </summary>
    /// <returns>False where the buffer would pass <paramref name="limitBytes"/>.</returns>
    public bool TryAddUnseenCollections(ref RecordBuffer buffer, QuorumRead question, int limitBytes)
    {
        HashSet<byte[]>? told = null;
        var rest = question.Records.Span;
        for (var i = 0; i < question.Count; i++)
        {
            var asked = EntryRecord.Read(ref rest, IncarnationId.None);
            if (asked.Kind != RecordKind.Deleted
                || !contents.IsCollection(asked.Key)
                || !(told ??= new(BytesComparer.Instance)).Add(asked.Key.ToArray())
                || (NewestMember(asked.Key, question) is var (member, version) && version <= asked.Version))
                continue;
            if (buffer.Count > 0 && (long)buffer.Length + member.Length + SizeOf(member) > limitBytes)
                return false;
            AddEntry(ref buffer, isFlush: false, member);
        }
        return true;
    }

    // Of those that clients see and that the question does not name; version None where there is none.
    private (byte[] Name, VersionStamp Version) NewestMember(ReadOnlySpan<byte> key, QuorumRead question)
    {
        var owner = StorageKey.Parse(key);
        var type = contents.TypeOfCollection(key);
        var named = new HashSet<byte[]>(BytesComparer.Instance);
        var rest = question.Records.Span;
        for (var i = 0; i < question.Count; i++)
        {
            var name = StorageKey.Parse(EntryRecord.Read(ref rest, IncarnationId.None).Key);
            if (name.Collection == type && name.Database == owner.Database && name.Key.SequenceEqual(owner.Key))
                named.Add(name.Member.ToArray());
        }
        var newest = new NewestVisitor(named);
        contents.VisitMembers(key, ref newest);
        return newest.Member is { } member
            ? (new StorageKey(owner.Database, owner.Key, type, member).ToArray(), newest.Version)
            : ([], VersionStamp.None);
    }

    /// <summary>Adds the name of a key, and a clock.</summary>
    public static void AddName(ref RecordBuffer buffer, ReadOnlySpan<byte> key, ulong clock) =>
        buffer.Add(
            new EntryRecord(
                RecordKind.Deleted, new VersionStamp(clock, IncarnationId.None), VersionStamp.None, 0, key, []),
            IncarnationId.None);

    /// <summary>Takes in entries; what changes anything is logged.</summary>
    public void Merge(int count, ReadOnlyMemory<byte> records)
    {
        var changed = new RecordBuffer();
        var rest = records.Span;
        for (var i = 0; i < count; i++)
        {
            var record = EntryRecord.Read(ref rest, IncarnationId.None);
            if (!stream.Merge(record))
                continue;
            if (record.Kind == RecordKind.Flush)
                log.Persist(new FlushVersionItem(record.Version));
            else
                changed.Add(record, IncarnationId.None);
        }
        if (changed.Count > 0)
            log.Persist(new EntriesItem(changed.Count, changed.Written));
    }

    private bool HidesString(ReadOnlySpan<byte> key) =>
        contents.Keyspace.TryGet(key, out var entry) && entry.Kind == EntryKind.Value;

    private VersionStamp RefusedUpTo(ReadOnlySpan<byte> absent) =>
        StorageKey.NamesMember(absent) && VersionOf(isFlush: false, OwnerOf(absent)) is var owner && owner > Absent
            ? owner
            : Absent;

    private struct NewestVisitor(HashSet<byte[]> named) : IEntryVisitor
    {
        public byte[]? Member { get; private set; }

        public VersionStamp Version { get; private set; }

        public void Visit(ReadOnlySpan<byte> key, in EntryView entry)
        {
            if (entry.Version > Version && (named.Count == 0 || !named.Contains(key.ToArray())))
                (Member, Version) = (key.ToArray(), entry.Version);
        }
    }
}
