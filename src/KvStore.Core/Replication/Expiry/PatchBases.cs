using System.Buffers.Binary;
using KvStore.Core.Binary;
using KvStore.Core.Memory;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Documents;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Expiry;

/// <summary>
/// Keeps the documents that an undecided entry patches, because it may be committed after they have expired or were
/// overwritten. A document is copied and logged only when the keyspace is about to lose it.
/// </summary>
/// <remarks>
/// A copy is stored and sent as a value under an alias: a member of its key that no keyspace has, named by the entry's
/// origin (8 bytes), its number (8) and the base's version (16). It stays until that number is decided.
/// </remarks>
internal sealed class PatchBases(Outbox log, Keyspace keyspace) : IDocumentWatcher
{
    private const int AliasBytes = 32;

    // By key. Competing entries may have different bases.
    private readonly Dictionary<byte[], List<Base>> _bases = new(BytesComparer.Instance);

    /// <summary>Begins to keep an entry's bases. Returns the aliases of those that are needed and absent.</summary>
    public List<byte[]> Keep(Mutations entry, bool isTail = false)
    {
        List<byte[]> absent = [];
        foreach (var chain in PatchChain.AllOf(entry))
        {
            if (chain.Steps[0].Patch is not { } patch)
                continue;
            var kept = Watch(AliasOf(entry, chain.Name, patch.Base));
            kept.IsOfTail |= isTail;
            if (kept.Copy is null && !chain.AppliesTo(keyspace))
                absent.Add(kept.Alias);
        }
        return absent;
    }

    /// <summary>Finds the base of an entry's patches, if it is being kept.</summary>
    public bool TryGet(Mutations entry, PatchChain chain, out EntryView document) =>
        TryGet(AliasOf(entry, chain.Name, chain.Steps[0].Patch?.Base ?? VersionStamp.None), out document);

    /// <summary>Finds a base by its alias, in the keyspace or beside it.</summary>
    public bool TryGet(scoped ReadOnlySpan<byte> alias, out EntryView document)
    {
        document = default;
        if (Find(alias) is not { } kept)
            return false;
        if (kept.Copy is null)
            return MayUseOwn(kept) && keyspace.TryGet(DocumentStore.NameOf(alias), out document) && kept.Is(document);
        var records = kept.Copy.Records.Span;
        document = EntryRecord.Read(ref records, IncarnationId.None).Entry;
        return true;
    }

    /// <summary>Keeps and logs a peer's copy, if it is wanted.</summary>
    public void Add(in EntryRecord record) => Offer(Find(record.Key), record.Entry);

    /// <summary>Takes back a copy from the log or a snapshot. False for any other record.</summary>
    public bool TryRestore(in EntryRecord record)
    {
        if (!IsAlias(record.Key))
            return false;
        Watch(record.Key.ToArray()).Store(record.Entry);
        return true;
    }

    /// <summary>The copies that the snapshot with this number has not been given yet.</summary>
    public IEnumerable<EntriesItem> TakeUnsaved(long snapshot)
    {
        foreach (var kept in _bases.Values.SelectMany(static bases => bases))
        {
            if (kept.Copy is null || kept.Snapshot == snapshot)
                continue;
            kept.Snapshot = snapshot;
            yield return kept.Copy;
        }
    }

    /// <summary>Drops the bases of an origin's entries up to a number.</summary>
    public void OnDecided(IncarnationId origin, long number)
    {
        foreach (var (key, bases) in _bases)
        {
            for (var i = bases.Count - 1; i >= 0; i--)
            {
                if (bases[i].Origin == origin && bases[i].Number <= number)
                    bases.RemoveAt(i);
            }
            if (bases.Count == 0)
                _bases.Remove(key);
        }
        if (_bases.Count == 0)
            keyspace.Documents.Watcher = null;
    }

    public void Clear() => _bases.Clear();

    void IDocumentWatcher.OnLosing(ReadOnlySpan<byte> key, in EntryView document)
    {
        if (!_bases.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out var bases))
            return;
        foreach (var kept in bases.Where(MayUseOwn))
            Offer(kept, document);
    }

    void IDocumentWatcher.OnLosingAll()
    {
        foreach (var kept in _bases.Values.SelectMany(static bases => bases))
        {
            if (TryGet(kept.Alias, out var document))
                Offer(kept, document);
        }
    }

    internal static bool IsAlias(ReadOnlySpan<byte> name) => StorageKey.IsMarked(name)
        && StorageKey.Parse(name) is { Collection: KeyType.Json, Member.Length: AliasBytes };

    private static byte[] AliasOf(Mutations entry, byte[] name, VersionStamp version)
    {
        var member = new ByteWriter(AliasBytes);
        member.Incarnation(entry.Origin);
        member.Int64(entry.First);
        member.Version(version);
        var key = StorageKey.Parse(name);
        return new StorageKey(key.Database, key.Key, KeyType.Json, member.Bytes).ToArray();
    }

    // A stored tail must stay applicable, even if its slot becomes suspect afterwards.
    private bool MayUseOwn(Base kept) => kept.IsOfTail || !keyspace.IsSuspect(Slot.Of(kept.Alias));

    private Base? Find(ReadOnlySpan<byte> alias)
    {
        if (!IsAlias(alias) || !_bases.TryGetValue(StorageKey.Parse(alias).Owner.ToArray(), out var bases))
            return null;
        var wanted = alias.ToArray();
        return bases.Find(kept => kept.Alias.AsSpan().SequenceEqual(wanted));
    }

    private Base Watch(byte[] alias)
    {
        if (Find(alias) is { } known)
            return known;
        var key = StorageKey.Parse(alias).Owner.ToArray();
        _bases.TryAdd(key, []);
        _bases[key].Add(new(alias));
        keyspace.Documents.Watcher = this;
        return _bases[key][^1];
    }

    private void Offer(Base? kept, in EntryView document)
    {
        if (kept is { Copy: null } && kept.Is(document))
            log.Persist(kept.Store(document));
    }

    private sealed class Base(byte[] alias)
    {
        public byte[] Alias => alias;

        public IncarnationId Origin => new(Word(0));

        public long Number => (long)Word(1);

        public bool IsOfTail { get; set; }

        public EntriesItem? Copy { get; private set; }

        /// <summary>The last snapshot that has the copy.</summary>
        public long Snapshot { get; set; }

        public bool Is(in EntryView document) =>
            document.Kind == EntryKind.Value && document.Version == new VersionStamp(Word(2), new(Word(3)))
            && document.IsReadable;

        public EntriesItem Store(in EntryView document) => Copy = EntriesItem.Of(EntryRecord.Of(alias, document));

        private ulong Word(int index) =>
            BinaryPrimitives.ReadUInt64LittleEndian(alias.AsSpan(^AliasBytes)[(index * sizeof(ulong))..]);
    }
}
