using KvStore.Core.Storage;
using KvStore.Core.Storage.Documents;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Writes;

/// <summary>Writes a change of a JSON document as a patch where that is safe and smaller, or else whole.</summary>
public sealed class DocumentWrites
{
    /// <summary>The memory of a patch in a transaction beside its bytes: its record and its before-image.</summary>
    private const int OverheadBytes = 200;

    /// <summary>Unlike overwritten values, patches cannot be discarded from a long transaction.</summary>
    private const int PatchesDivisor = 16;

    /// <summary>The bases of an entry may all have to be copied into one chunk of a snapshot.</summary>
    private const int BasesDivisor = 4;

    private readonly ReplicaContext _context;
    private readonly Contents _contents;
    private readonly MutationStream _stream;
    private readonly ClientWrites _writes;

    // Since the outermost savepoint.
    private (long Patches, long Bases) _bytes;

    internal DocumentWrites(ReplicaContext context, Contents contents, MutationStream stream, ClientWrites writes) =>
        (_context, _contents, _stream, _writes) = (context, contents, stream, writes);

    /// <inheritdoc cref="ReplicaSettings.PatchedAboveBytes"/>
    public int PatchedAboveBytes => _context.Settings.PatchedAboveBytes;

    private Keyspace Keyspace => _contents.Keyspace;

    private bool Evicts => _writes.IsLimited && _context.Settings.Eviction.Order() is not null;

    /// <summary>Opens the document with this storage key; null unless it is large.</summary>
    public OpenDocument? Open(ReadOnlySpan<byte> name) => Keyspace.Documents.Open(name);

    /// <summary>Changes a document that this command has read.</summary>
    /// <param name="name">Its storage key.</param>
    /// <param name="patch">The change.</param>
    /// <param name="expiresAtMs">The key's deadline, in Unix milliseconds; 0 for never.</param>
    public void Write(ReadOnlySpan<byte> name, Patch patch, long expiresAtMs)
    {
        CorruptStateException.ThrowUnless(
            Keyspace.TryGet(name, out var old) && patch.Fits(old), "A document changed while a command edited it.");
        var encoded = patch.Encode();
        if (encoded.Length > patch.Length / 2 || !MayPatch(name) || !TryReserve(patch, name.Length + encoded.Length))
        {
            _writes.Set(name, patch.ApplyTo(old.Value), expiresAtMs);
            return;
        }
        // It must be stored whole before it can be cold again, so its writer is slowed as for that much.
        if (old.Stored.IsCold)
            _writes.WrittenBytes += old.Length;
        // The clock right after a key's last write is reserved for its eviction.
        _writes.NextStamp();
        var version = _writes.NextStamp();
        var ownMs = Keyspace.RuleOf(name) is { IsOfCollection: true } rule && rule.Governs(version) ? 0 : expiresAtMs;
        _contents.Patches.TryApply(name, version, ownMs, patch);
        var replaced = _contents.OrAbsent(name, patch.Base);
        _writes.Publish(name, new(version, (EntryKind)RecordKind.Patch, ownMs, encoded), replaced);
    }

    // Several writers would keep taking each other's bases away, and so would peers that evict.
    private bool MayPatch(ReadOnlySpan<byte> name) =>
        (!_stream.HasPeers || _writes.Scope.IsDrafting
            || (_context.Leader.Leader == _context.Identity.Incarnation && !Evicts))
        && !Keyspace.IsSuspect(Slot.Of(name));

    // A base is never a whole value of the same message, so such a value may still be discarded or superseded.
    private bool TryReserve(Patch patch, int bytes)
    {
        var isChained = Keyspace.Documents.Tentative.Contains(patch.Base);
        if (!isChained && IsUnpublished(patch.Base))
            return false;
        if (Keyspace.Documents.Tentative.Count == 0)
            _bytes = default;
        _bytes.Patches += bytes + OverheadBytes;
        _bytes.Bases += isChained || !_writes.Scope.IsDrafting ? 0 : patch.BaseLength;
        var maxBytes = _context.Settings.LongestAtomicBytes;
        return _bytes.Patches <= maxBytes / PatchesDivisor && _bytes.Bases <= maxBytes / BasesDivisor;
    }

    private bool IsUnpublished(VersionStamp version) =>
        (_writes.Scope.IsDrafting || _writes.Scope.MayRollBack) && version > Keyspace.Changes.LastCommitted;
}
