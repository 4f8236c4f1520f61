using System.Text;
using KvStore.Core.Binary;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Returning;

/// <summary>
/// Copies the writes above the cutoffs out of a keyspace. First comes the rest of the keys that were renewed or are
/// chunked, which the majority may have lost. Then come the values as they were written, which queues and consumer
/// groups rely on. The deletions come last.
/// </summary>
internal sealed class UnreplicatedWrites(Contents contents, Cutoffs cutoffs, long nowMs) : IEntryVisitor
{
    private const int EntriesPerStep = 100_000;

    // By storage key in Latin-1: the newest write for which all of it is held.
    private readonly Dictionary<string, VersionStamp> _wholeKeys = new(StringComparer.Ordinal);
    private readonly List<ByteWriter> _unsorted = [];
    private readonly List<ByteWriter> _values = [];
    private readonly List<ByteWriter> _deletions = [];

    /// <summary>Whether the majority is certain to lack every write that was found.</summary>
    public bool AreExact { get; private set; } = true;

    private Keyspace Keyspace => contents.Keyspace;

    /// <summary>Returns pages of <see cref="HeldWrite"/>s. It walks the keyspace at once.</summary>
    public List<ReadOnlyMemory<byte>> Find()
    {
        if (cutoffs.IsEmpty)
            return [];
        var (visitor, cursor) = (this, 0UL);
        do
            cursor = Keyspace.Scan(cursor, EntriesPerStep, Keyspace.Everything, ref visitor);
        while (cursor != 0);
        foreach (var (key, cause) in _wholeKeys)
            AddWhole(Encoding.Latin1.GetBytes(key), cause);
        var unsorted = HeldWrite.ReadAll(HeldWrite.BytesOf(_unsorted));
        foreach (var write in unsorted.Order(Comparer<HeldWrite>.Create(Compare)))
            Add(_values, write);
        return [.. HeldWrite.BytesOf(_values), .. HeldWrite.BytesOf(_deletions)];
    }

    void IEntryVisitor.Visit(ReadOnlySpan<byte> key, in EntryView entry)
    {
        var written = entry.Version with { Clock = entry.WrittenClock };
        if (cutoffs.IsUnseen(written))
            AddUnseen(key, entry, written);
        else if (entry.IsLapsed && Keyspace.RuleOf(key).Version is var renewal && cutoffs.IsUnseen(renewal)
            && StorageKey.Parse(key) is { IsExpiry: false, IsFieldDeadline: false })
            AddSingle(key, entry, renewal);
    }

    // The members of a run share a version, and a walk shows a queue's pages backwards.
    private static int Compare(HeldWrite one, HeldWrite other) => one.Cause != other.Cause
        ? one.Cause.CompareTo(other.Cause)
        : one.Name.Span.SequenceCompareTo(other.Name.Span);

    private static VersionStamp Later(VersionStamp one, VersionStamp other) => one > other ? one : other;

    private void AddUnseen(ReadOnlySpan<byte> name, in EntryView entry, VersionStamp written)
    {
        var parsed = StorageKey.Parse(name);
        if (parsed.IsExpiry || (parsed.Collection == KeyType.Chunks && entry.Kind == EntryKind.Value))
        {
            NoteWhole(parsed, written);
        }
        else if (parsed.IsFieldDeadline)
        {
            var field = parsed.As(KeyType.Hash).ToArray();
            if (Keyspace.TryGet(field, out var value) && value.Version < written && !cutoffs.IsUnseen(value.Version))
                AddSingle(field, value, written);
        }
        else if (entry.Kind == EntryKind.Deleted)
        {
            // A move backdates its tombstones to their own clock. Their keys live on in another group.
            if ((ulong)entry.ExpiresAtMs != entry.Version.Clock)
                Add(_deletions, new(EntryKind.Deleted, name.ToArray(), entry.Version, written));
        }
        else if (!parsed.IsMember && contents.Live.TypeOfCollection(name) is not KeyType.None and var type)
        {
            // Newer members hide this string, so its only effect is to delete older ones.
            Add(_deletions, new(EntryKind.Deleted, name.ToArray(), written, written));
            if (type == KeyType.Chunks)
                NoteWhole(parsed, written);
        }
        else
        {
            AddSingle(name, entry, written);
        }
    }

    private void NoteWhole(StorageKey name, VersionStamp cause)
    {
        var key = Encoding.Latin1.GetString(name.Owner.ToArray());
        _wholeKeys[key] = Later(_wholeKeys.GetValueOrDefault(key), cause);
    }

    private void AddSingle(ReadOnlySpan<byte> name, in EntryView entry, VersionStamp cause)
    {
        if (entry.Kind is EntryKind.Deleted or EntryKind.Missing)
            return;
        var rule = Keyspace.RuleOf(name);
        var deadlineMs = rule.DeadlineOf(entry.Version, entry.ExpiresAtMs);
        var write = Hold(name.ToArray(), new(entry.Version, entry.Kind, deadlineMs, entry.Value), cause);
        if (entry.IsLapsed || write.HasExpired(nowMs))
            Add(_deletions, write with { Kind = EntryKind.Expired, Value = default });
        else if (cause == entry.Version || !cutoffs.IsUnseen(rule.Version))
            Add(_unsorted, write);
    }

    private void AddWhole(byte[] key, VersionStamp cause)
    {
        var rule = Keyspace.RuleOf(key);
        if (rule.HasPassed(nowMs) && cutoffs.IsUnseen(rule.Version))
            Add(_deletions, new(EntryKind.Expired, key, rule.Version, cause, new(rule.DeadlineMs, rule.Version)));
        if (contents.Live.TryGet(key, out var own, out var type))
        {
            AddRest(key, own, cause);
            return;
        }
        var based = contents.Live.ChunksOfBase(key);
        foreach (var (chunk, value) in based)
        {
            var deadlineMs = Keyspace.ExpiryOfCollection(key);
            AddRest(chunk, new(Keyspace.NewestVersion(chunk), EntryKind.Value, deadlineMs, value), cause);
        }
        var members = new Members(this, key, type, cause, based.Count);
        contents.Live.VisitMembers(key, ref members);
    }

    private void AddRest(byte[] name, in EntryView entry, VersionStamp cause)
    {
        if (!cutoffs.IsUnseen(entry.Version) || StorageKey.Parse(name).Collection == KeyType.Chunks)
            Add(_values, Hold(name, entry, cause));
    }

    // The entry has its effective deadline. A SET or DEL of the key ends a deadline just as PERSIST does.
    private HeldWrite Hold(byte[] name, in EntryView entry, VersionStamp cause)
    {
        var value = entry.Value.ToArray();
        var own = Keyspace.TryGet(StorageKey.Parse(name).Owner.ToArray(), out var key) ? key.Version : default;
        var deadline = new Deadline(entry.ExpiresAtMs, Later(own, Keyspace.RuleOf(name).Version));
        var field = Deadline.OfField(Keyspace, name, entry.Version);
        return new(EntryKind.Value, name, entry.Version, cause, deadline, field, value);
    }

    private void Add(List<ByteWriter> pages, in HeldWrite write)
    {
        AreExact &= cutoffs.IsExact(write.Cause)
            && (!cutoffs.IsUnseen(write.Version) || cutoffs.IsExact(write.Version));
        write.AppendTo(pages);
    }

    private readonly struct Members(
        UnreplicatedWrites writes, byte[] owner, KeyType type, VersionStamp cause, int chunksOfBase) : IEntryVisitor
    {
        public void Visit(ReadOnlySpan<byte> key, in EntryView entry)
        {
            if (type == KeyType.Chunks && Chunks.NumberOf(key) < chunksOfBase)
                return;
            var parsed = StorageKey.Parse(owner);
            writes.AddRest(new StorageKey(parsed.Database, parsed.Key, type, key).ToArray(), entry, cause);
        }
    }
}
