using KvStore.Core.Memory;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage.Documents;

/// <summary>Is shown the documents that a keyspace is about to lose.</summary>
internal interface IDocumentWatcher
{
    /// <summary>A key's document is about to be overwritten, removed or expired. It must not be looked up.</summary>
    void OnLosing(ReadOnlySpan<byte> key, in EntryView document);

    void OnLosingAll();
}

/// <summary>Patches the JSON documents of a keyspace, and tracks the open ones.</summary>
internal sealed unsafe class DocumentStore(Keyspace keyspace)
{
    /// <summary>Bounds the indexes' memory, and the time to settle all documents: about 30 ms.</summary>
    private const long MaxOpenBytes = 128L << 20;

    private readonly Dictionary<byte[], OpenDocument>.AlternateLookup<ReadOnlySpan<byte>> _open =
        new Dictionary<byte[], OpenDocument>(BytesComparer.Instance).GetAlternateLookup<ReadOnlySpan<byte>>();

    private long _openBytes;
    private bool _isSettled = true;

    public IDocumentWatcher? Watcher { get; set; }

    /// <summary>The versions that patches have made since the outermost savepoint.</summary>
    public HashSet<VersionStamp> Tentative { get; private set; } = [];

    /// <summary>The storage key of a key's document.</summary>
    public static byte[] NameOf(ReadOnlySpan<byte> key)
    {
        var owner = StorageKey.Parse(key);
        return new StorageKey(owner.Database, owner.Key, KeyType.Json, OpenDocument.Member).ToArray();
    }

    public static bool IsDocument(ReadOnlySpan<byte> name) =>
        StorageKey.Parse(name) is { Collection: KeyType.Json } key && key.Member.SequenceEqual(OpenDocument.Member);

    /// <summary>Null unless the document is large.</summary>
    public OpenDocument? Open(ReadOnlySpan<byte> name) =>
        keyspace.Find(name, out var partition) is var place && DocumentPage.IsLarge(place)
            ? Open(partition, place)
            : null;

    /// <summary>The version that a write of a document must exceed.</summary>
    public VersionStamp VersionOf(ReadOnlySpan<byte> name)
    {
        var place = keyspace.Find(name, out var partition);
        var version = place.Exists ? place.Version(partition.Codec) : place.OwnVersion(partition.Codec);
        var flushed = keyspace.Flushes.Of(name);
        return version > flushed ? version : flushed;
    }

    /// <summary>Applies a patch under a newer version. False if the keyspace lacks its base.</summary>
    public bool TryPatch(ReadOnlySpan<byte> name, VersionStamp version, long expiresAtMs, Patch patch)
    {
        var place = keyspace.Find(name, out var partition);
        var old = place.Exists ? place.Read(partition.Codec) : default;
        if (!place.Exists || !patch.Fits(old))
            return false;
        if (keyspace.UndoLog is not null)
            Tentative.Add(version);
        if (!DocumentPage.IsLarge(place))
        {
            keyspace.Apply(name, new(version, EntryKind.Value, expiresAtMs, patch.ApplyTo(old.Value)), out _, out _);
            return true;
        }
        Watcher?.OnLosing(Record.Key(place.Key), old);
        keyspace.UndoLog?.OnPatching(
            name, place, new(old.Version, old.Kind, old.ExpiresAtMs, patch.Invert(old.Value, version).Encode()));
        Write(partition, place, new(version, EntryKind.Value, expiresAtMs, []), patch);
        keyspace.NotePatched(name, place);
        return true;
    }

    /// <summary>Applies an image from <see cref="IUndoLog.OnPatching"/>.</summary>
    public void Undo(Partition partition, EntryPlace place, in EntryView image)
    {
        // Otherwise its page was added and dropped within the savepoint, and an earlier image has all of it.
        if (Patch.Decode(image.Value) is { } patch && place.Exists && patch.Fits(place.Read(partition.Codec)))
            Write(partition, place, image, patch);
    }

    /// <summary>Whether undoing a patch needs the value at a place.</summary>
    public bool IsTentative(Partition partition, EntryPlace place) =>
        place.Type == KeyType.Json && Tentative.Contains(place.Version(partition.Codec));

    // Clearing a set that a long script has filled would slow every later transaction.
    public void ForgetTentative() => Tentative = Tentative.Count > 0 ? [] : Tentative;

    public void OnExpiring(Partition partition, EntryPlace place)
    {
        if (IsTentative(partition, place))
            keyspace.UndoLog?.OnWriting(partition, partition.NameOf(place), place, EntryKind.Expired);
    }

    /// <summary>Must precede every change of a key's document but a patch.</summary>
    public void OnLosing(Partition partition, EntryPlace place)
    {
        if (place is not { Exists: true, Type: KeyType.Json })
            return;
        Watcher?.OnLosing(Record.Key(place.Key), place.Read(partition.Codec));
        Settle(partition, place);
        if (place.Page != null && _open.Remove(Record.Key(place.Key), out _, out var closed))
            _openBytes -= closed.Length;
    }

    /// <summary>Must precede a change that removes documents without looking at each.</summary>
    public void OnLosingAll()
    {
        Watcher?.OnLosingAll();
        CloseAll();
    }

    /// <summary>Brings the checksum and the digest of a document up to date.</summary>
    public void Settle(Partition partition, EntryPlace place)
    {
        if (_isSettled || place.Type != KeyType.Json || place.Page == null
            || !_open.TryGetValue(Record.Key(place.Key), out var open) || open.Parity is not { } parity)
            return;
        open.Parity = null;
        DocumentPage.Settle(partition, place, parity);
    }

    public void SettleAll()
    {
        if (_isSettled)
            return;
        foreach (var (key, open) in _open.Dictionary)
        {
            if (open.Parity is not null && keyspace.Find(NameOf(key), out var partition) is { Exists: true } place)
                Settle(partition, place);
        }
        _isSettled = true;
    }

    private void CloseAll()
    {
        SettleAll();
        _open.Dictionary.Clear();
        _openBytes = 0;
    }

    private OpenDocument Open(Partition partition, EntryPlace place)
    {
        if (!_open.TryGetValue(Record.Key(place.Key), out var open))
        {
            if (_openBytes > MaxOpenBytes)
                CloseAll();
            _open[Record.Key(place.Key)] = open = new();
        }
        var header = place.Header;
        _openBytes += header.ValueLength - open.Length;
        open.Show(partition.Codec.VersionOf(header), header.Value, header.ValueLength);
        return open;
    }

    private void Write(Partition partition, EntryPlace place, in EntryView entry, Patch patch)
    {
        var open = Open(partition, place);
        var parity = open.Parity ?? DocumentPage.Unsettle(place.Page);
        open.Parity = (byte)(parity ^ DocumentPage.Write(partition, keyspace.Arena, place, entry, patch));
        open.Index?.OnPatched(patch);
        _isSettled = false;
    }
}
