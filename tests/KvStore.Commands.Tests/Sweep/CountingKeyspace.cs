using System.Runtime.CompilerServices;
using KvStore.Commands.Views;
using KvStore.Core.Replication.Writes;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Documents;
using KvStore.Core.Storage.Runs;
using KvStore.Core.Versioning;
using KvStore.Serving.Views;
using Bytes = System.ReadOnlySpan<byte>;

namespace KvStore.Commands.Tests.Sweep;

/// <summary>Counts the accesses of commands to a database, and ends a command that makes too many.</summary>
internal sealed class CountingKeyspace(IKeyspace inner) : IKeyspace
{
    private readonly Dictionary<KeyType, ICollections> _collections = [];

    public long Accesses { get; set; }

    public long MaxAccesses { get; set; } = long.MaxValue;

    public long NowMs => inner.NowMs;

    public MemoryAccount Account => inner.Account;

    public int Database => inner.Database;

    public long Count => inner.Count;

    public long ExpiringCount => inner.ExpiringCount;

    public long MemoryBytes => inner.MemoryBytes;

    public int LongestPlainBytes => inner.LongestPlainBytes;

    public int ChunkedAboveBytes => inner.ChunkedAboveBytes;

    private IKeyspace Counted => Access(inner);

    /// <summary>Puts one in front of a store's database 0.</summary>
    public static CountingKeyspace Of(TestStore store)
    {
        var databases = store.Parts.Views.Databases;
        var counting = new CountingKeyspace(databases[0]);
        ViewsOf(databases)[0] = counting;
        return counting;
    }

    public ICollections Collections(KeyType type) => _collections.TryGetValue(type, out var known)
        ? known
        : _collections[type] = new CountingCollections(this, inner.Collections(type));

    public void FetchAhead(Bytes key) => inner.FetchAhead(key);

    public void FetchRecordsAhead() => inner.FetchRecordsAhead();

    public KeyType TypeOf(Bytes key) => Counted.TypeOf(key);

    public bool TryGet(Bytes key, out StoredString value) => Counted.TryGet(key, out value);

    public bool TryGet(Bytes key, out StoredString value, out KeyType type) => Counted.TryGet(key, out value, out type);

    public VersionStamp VersionOf(Bytes key) => Counted.VersionOf(key);

    public void Set(Bytes key, Bytes value, long expiresAtMs = 0) => Counted.Set(key, value, expiresAtMs);

    public void SetChunks(Bytes key, Dictionary<int, byte[]> chunks, int length, long expiresAtMs, bool replaces) =>
        Counted.SetChunks(key, chunks, length, expiresAtMs, replaces);

    public bool CopyTo(Bytes source, IKeyspace target, Bytes destination) =>
        Counted.CopyTo(source, target == this ? inner : target, destination);

    public bool Delete(Bytes key) => Counted.Delete(key);

    public bool TryGetExpiry(Bytes key, out long expiresAtMs) => Counted.TryGetExpiry(key, out expiresAtMs);

    public bool TryMeasure(Bytes key, out KeyUsage usage) => Counted.TryMeasure(key, out usage);

    public bool SetExpiry(Bytes key, long expiresAtMs) => Counted.SetExpiry(key, expiresAtMs);

    public void FlushAll() => Counted.FlushAll();

    public ulong Scan<TVisitor>(ulong cursor, int budget, ref TVisitor visitor, RangeSet stops = default)
        where TVisitor : IKeyVisitor, allows ref struct => Counted.Scan(cursor, budget, ref visitor, stops);

    public ulong NextRandom() => Counted.NextRandom();

    public VersionStamp NextStamp() => inner.NextStamp();

    public bool MakeRoom() => inner.MakeRoom();

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_views")]
    private static extern ref IKeyspace?[] ViewsOf(DatabaseViews databases);

    private T Access<T>(T target) =>
        ++Accesses <= MaxAccesses ? target : throw new InvalidOperationException("Too many accesses.");

    private sealed class CountingCollections(CountingKeyspace keyspace, ICollections inner) : ICollections
    {
        private ICollections Counted => keyspace.Access(inner);

        public int Count(Bytes key) => Counted.Count(key);

        public MemberList Members(Bytes key) => Counted.Members(key);

        public MemberWriter Open(Bytes key) => Counted.Open(key);

        public NewCollection? Create(Bytes key, int members) => Counted.Create(key, members);

        public PlainCollection? OpenPlain(Bytes key) => Counted.OpenPlain(key);

        public bool TryGet(Bytes key, Bytes member, out EntryView entry) => Counted.TryGet(key, member, out entry);

        public bool Set(Bytes key, Bytes member, Bytes value) => Counted.Set(key, member, value);

        public void Add(Bytes key, Bytes member, Bytes value) => Counted.Add(key, member, value);

        public bool Delete(Bytes key, Bytes member) => Counted.Delete(key, member);

        public void DeleteUnlessChanged(Bytes key, Bytes member, VersionStamp seen) =>
            Counted.DeleteUnlessChanged(key, member, seen);

        public OpenDocument? ReadDocument(Bytes key) => Counted.ReadDocument(key);

        public void PatchDocument(Bytes key, Patch patch) => Counted.PatchDocument(key, patch);

        public void DeleteRange(Bytes key, int first, int count, bool isDescending = false) =>
            Counted.DeleteRange(key, first, count, isDescending);

        public bool WritesRuns(int members) => inner.WritesRuns(members);

        public MemberBatch NewBatch(EntryKind kind = EntryKind.Value) => inner.NewBatch(kind);

        public MemberBatch NewReplacement() => inner.NewReplacement();

        public void Write(Bytes key, MemberBatch members) => Counted.Write(key, members);

        public long DeadlineOf(Bytes key, Bytes field) => Counted.DeadlineOf(key, field);

        public IReadOnlyList<(byte[] Field, long DeadlineMs)> Deadlines(Bytes key) => Counted.Deadlines(key);

        public void SetDeadline(Bytes key, Bytes field, long deadlineMs) => Counted.SetDeadline(key, field, deadlineMs);

        public void Visit<TVisitor>(Bytes key, ref TVisitor visitor)
            where TVisitor : IEntryVisitor, allows ref struct => Counted.Visit(key, ref visitor);

        public void Replace(Bytes key, MemberBatch members, long expiresAtMs) =>
            Counted.Replace(key, members, expiresAtMs);
    }
}
