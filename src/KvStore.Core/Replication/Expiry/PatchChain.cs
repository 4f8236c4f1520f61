using KvStore.Core.Memory;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Documents;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Expiry;

/// <summary>The patches of one document in one message, in order. Each is based on the one before.</summary>
/// <param name="Name">The document's storage key.</param>
/// <param name="Steps">At least one. The patch is null if it is malformed.</param>
internal sealed record PatchChain(byte[] Name, List<(VersionStamp Version, long ExpiresAtMs, Patch? Patch)> Steps)
{
    public static PatchChain[] AllOf(Mutations message)
    {
        if (!message.HasPatch)
            return [];
        var chains = new Dictionary<byte[], PatchChain>(BytesComparer.Instance);
        for (var records = message.Records.Span; !records.IsEmpty;)
        {
            var record = EntryRecord.Read(ref records, message.Origin);
            if (record.Kind != RecordKind.Patch)
                continue;
            var name = record.Key.ToArray();
            if (!chains.TryGetValue(name, out var chain))
                chains.Add(name, chain = new(name, []));
            chain.Steps.Add((record.Version, record.ExpiresAtMs, PatchOf(record)));
        }
        return [.. chains.Values];
    }

    /// <summary>The patch in a record; null if it is malformed.</summary>
    public static Patch? PatchOf(in EntryRecord record) =>
        DocumentStore.IsDocument(record.Key) ? Patch.Decode(record.Value) : null;

    /// <summary>Whether each patch will find its base, or lose to something newer.</summary>
    public bool AppliesTo(Keyspace keyspace)
    {
        // A patch would pass a corrupt base off as a new write.
        var isSound = keyspace.TryGet(Name, out var entry) && entry.Kind == EntryKind.Value
            && !keyspace.IsSuspect(Slot.Of(Name)) && entry.IsReadable;
        return AppliesTo(keyspace.Documents.VersionOf(Name), isSound ? entry.Length : -1);
    }

    /// <summary>The same for a document of this version and length.</summary>
    public bool AppliesTo(VersionStamp version, int length)
    {
        foreach (var step in Steps)
        {
            if (step.Version <= version)
                continue;
            if (step.Patch is not { } patch || patch.Base != version || patch.BaseLength != length)
                return false;
            (version, length) = (step.Version, patch.Length);
        }
        return true;
    }

    /// <summary>The whole document that the patches make of a base that they apply to.</summary>
    public EntryRecord ResultOf(EntryView document)
    {
        var replaced = document.Version;
        foreach (var (version, expiresAtMs, patch) in Steps)
        {
            if (version > document.Version)
                document = new(version, EntryKind.Value, expiresAtMs, patch!.ApplyTo(document.Value));
        }
        return new(RecordKind.Value, document.Version, replaced, document.ExpiresAtMs, Name, document.Value);
    }
}
