using System.Text;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Returning;

/// <summary>
/// Finds the writes above the cutoffs in a keyspace. First comes the rest of the keys that were renewed or are
/// chunked, which the majority may have lost. Then come the values as they were written, which queues and consumer
/// groups rely on. The deletions come last. Long values stay in the keyspace, which must not change until they are
/// loaded.
/// </summary>
internal sealed class UnreplicatedWrites(ReplicaContext context, Contents contents, Cutoffs cutoffs)
    : IEntryVisitor, IHeldValues
{
    private const int EntriesPerStep = 100_000;

    /// <summary>A write's fields without its name and value, and its place in their order.</summary>
    private const int BytesPerWrite = 96;

    /// <summary>The offset in the stub of a chunk that is a part of its string's base.</summary>
    private const int InBase = 1;

    // By storage key in Latin-1: the newest write for which all of it is held.
    private readonly Dictionary<string, VersionStamp> _wholeKeys = new(StringComparer.Ordinal);

    /// <summary>Whether the majority is certain to lack every write that was found.</summary>
    public bool AreExact { get; private set; } = true;

    /// <summary>The memory of the outline. Its copy takes as much again.</summary>
    public long OutlineBytes { get; private set; }

    /// <summary>Whether to give up an outline that does not fit into memory.</summary>
    public bool IsBounded { get; init; }

    // A few writes always fit, in the memory that a load leaves to the runtime.
    private bool Fits =>
        !IsBounded || OutlineBytes <= MergeRun.BytesPerSlice || contents.LoadLimit.Fits(2 * OutlineBytes);

    private Keyspace Keyspace => contents.Keyspace;

    private HeldPages Rest => field ??= new(this);

    private HeldPages Values => field ??= new(this);

    private HeldPages Deletions => field ??= new(this);

    /// <summary>Walks the keyspace at once, and reads no cold value. Null if the outline does not fit.</summary>
    public IEnumerable<HeldWrite>? Find()
    {
        if (cutoffs.IsEmpty)
            return [];
        var (visitor, cursor) = (this, 0UL);
        do
            cursor = Keyspace.Scan(cursor, EntriesPerStep, Keyspace.Everything, ref visitor);
        while (cursor != 0);
        foreach (var (key, cause) in _wholeKeys)
            AddWhole(Encoding.Latin1.GetBytes(key), cause);
        _wholeKeys.Clear();
        if (!Fits)
            return null;
        var order = Values.Close().Placed.Select(static each => (each.Write.Cause, each.Place)).ToArray();
        Array.Sort(order, Compare);
        return Rest.Close().Writes.Concat(order.Select(each => Values[each.Place])).Concat(Deletions.Close().Writes);
    }

    HeldWrite IHeldValues.Load(in HeldWrite write)
    {
        var name = write.Name.Span;
        if (write.Stub.Offset != InBase)
        {
            var isThere = Keyspace.TryGet(name, out var entry) && entry.Kind == EntryKind.Value;
            return isThere ? write.WithValue(entry.Value.ToArray()) : write.AsExpired();
        }
        var chunk = StorageKey.Parse(name);
        var key = chunk.Owner.ToArray();
        if (contents.Live.TypeOfCollection(key) != KeyType.Chunks)
            return write.AsExpired();
        var value = contents.Live.ChunkedString(key).ReadChunk(Chunks.NumberOf(chunk.Member), new byte[Chunks.Bytes]);
        return write.WithValue(value.ToArray());
    }

    void IEntryVisitor.Visit(ReadOnlySpan<byte> key, in EntryView entry)
    {
        var written = entry.Version with { Clock = entry.WrittenClock };
        if (cutoffs.IsUnseen(written))
            AddUnseen(key, entry, written);
        else if (entry.IsLapsed)
            AddIfExpiredByUnseenRenewal(key, entry);
    }

    private static VersionStamp Later(VersionStamp one, VersionStamp other) => one > other ? one : other;

    // The members of a run share a version, and a walk shows a queue's pages backwards.
    private int Compare((VersionStamp Cause, long Place) one, (VersionStamp Cause, long Place) other) =>
        one.Cause != other.Cause
            ? one.Cause.CompareTo(other.Cause)
            : Values[one.Place].Name.Span.SequenceCompareTo(Values[other.Place].Name.Span);

    // The majority has this value, but may lack the deadline that has ended it.
    private void AddIfExpiredByUnseenRenewal(ReadOnlySpan<byte> name, in EntryView entry)
    {
        var renewal = Keyspace.RuleOf(name).Version;
        if (cutoffs.IsUnseen(renewal) && StorageKey.Parse(name) is { IsExpiry: false, IsFieldDeadline: false })
            AddSingle(name, entry, renewal);
    }

    private void AddUnseen(ReadOnlySpan<byte> name, in EntryView entry, VersionStamp written)
    {
        var parsed = StorageKey.Parse(name);
        var isChangedChunk = parsed.Collection == KeyType.Chunks && entry.Kind == EntryKind.Value;
        if (parsed.IsExpiry || isChangedChunk)
            NoteWhole(parsed, written);
        else if (parsed.IsFieldDeadline)
            AddRenewedField(parsed.As(KeyType.Hash).ToArray(), written);
        else if (entry.Kind == EntryKind.Deleted)
            AddTombstone(name, entry, written);
        else if (parsed.IsMember)
            AddSingle(name, entry, written);
        else
            AddString(name, entry, written);
    }

    private void AddRenewedField(byte[] field, VersionStamp renewal)
    {
        if (!Keyspace.TryGet(field, out var value))
            return;
        // A later value does not have this deadline, and the walk finds an unseen value by itself.
        if (value.Version < renewal && !cutoffs.IsUnseen(value.Version))
            AddSingle(field, value, renewal);
    }

    private void AddTombstone(ReadOnlySpan<byte> name, in EntryView entry, VersionStamp written)
    {
        // A move backdates its tombstones to their own clock. Their keys live on in another group.
        if ((ulong)entry.ExpiresAtMs != entry.Version.Clock)
            Add(Deletions, new(EntryKind.Deleted, name.ToArray(), entry.Version, written));
    }

    private void AddString(ReadOnlySpan<byte> key, in EntryView entry, VersionStamp written)
    {
        var type = contents.Live.TypeOfCollection(key);
        if (type == KeyType.None)
        {
            AddSingle(key, entry, written);
            return;
        }
        // Newer members hide this string, so its only effect is to delete older ones.
        Add(Deletions, new(EntryKind.Deleted, key.ToArray(), written, written));
        if (type == KeyType.Chunks)
            NoteWhole(StorageKey.Parse(key), written);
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
        var write = Hold(name.ToArray(), new(entry.Version, entry.Kind, deadlineMs, entry.Stored), cause);
        if (entry.IsLapsed || write.HasExpired(context.NowMs))
            Add(Deletions, write.AsExpired());
        else if (cause == entry.Version || !cutoffs.IsUnseen(rule.Version))
            Add(Values, write);
    }

    private void AddWhole(byte[] key, VersionStamp cause)
    {
        var rule = Keyspace.RuleOf(key);
        if (rule.HasPassed(context.NowMs) && cutoffs.IsUnseen(rule.Version))
            Add(Deletions, new(EntryKind.Expired, key, rule.Version, cause, new(rule.DeadlineMs, rule.Version)));
        if (contents.Live.TryGet(key, out var own, out var type))
        {
            AddRest(key, own, cause);
            return;
        }
        var members = new Members(this, key, type, cause, AddBase(key, cause));
        contents.Live.VisitMembers(key, ref members);
    }

    // Returns the number of chunks that take the place of the string's base.
    private int AddBase(byte[] key, VersionStamp cause)
    {
        var count = contents.Live.TryGetBase(key, out var own) ? Chunks.CountFor(own.Length) : 0;
        var owner = StorageKey.Parse(key);
        var (number, deadlineMs) = (new byte[Chunks.NameBytes], Keyspace.ExpiryOfCollection(key));
        for (var at = 0; at < count; at++)
        {
            var name = new StorageKey(owner.Database, owner.Key, KeyType.Chunks, Chunks.NameOf(at, number)).ToArray();
            var entry = new EntryView(Keyspace.NewestVersion(name), EntryKind.Value, deadlineMs, []);
            Add(Rest, Hold(name, entry, cause).WithStub(this, new(Hash: 0, Chunks.Bytes, InBase)));
        }
        return count;
    }

    private void AddRest(byte[] name, in EntryView entry, VersionStamp cause)
    {
        if (!cutoffs.IsUnseen(entry.Version) || StorageKey.Parse(name).Collection == KeyType.Chunks)
            Add(Rest, Hold(name, entry, cause));
    }

    // The entry has its effective deadline. A SET or DEL of the key ends a deadline just as PERSIST does.
    private HeldWrite Hold(byte[] name, in EntryView entry, VersionStamp cause)
    {
        var length = entry.Length;
        var isLong = length >= Math.Min(context.Settings.LeastColdBytes, HeldPages.LeastStubbedBytes);
        var value = isLong ? [] : entry.Value.ToArray();
        var own = Keyspace.TryGet(StorageKey.Parse(name).Owner.ToArray(), out var key) ? key.Version : default;
        var deadline = new Deadline(entry.ExpiresAtMs, Later(own, Keyspace.RuleOf(name).Version));
        var field = Deadline.OfField(Keyspace, name, entry.Version);
        var write = new HeldWrite(EntryKind.Value, name, entry.Version, cause, deadline, field, value);
        return isLong ? write.WithStub(this, new(Hash: 0, length, Offset: 0)) : write;
    }

    private void Add(HeldPages pages, in HeldWrite write)
    {
        AreExact &= cutoffs.IsExact(write.Cause);
        if (cutoffs.IsUnseen(write.Version))
            AreExact &= cutoffs.IsExact(write.Version);
        OutlineBytes += BytesPerWrite + write.Name.Length + write.Stored.Length;
        if (Fits)
            pages.Add(write);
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
