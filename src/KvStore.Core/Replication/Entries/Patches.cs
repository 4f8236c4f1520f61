using KvStore.Core.Memory;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Documents;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Entries;

/// <summary>Applies records of kind <see cref="RecordKind.Patch"/>; see docs/internals/documents.md.</summary>
internal sealed class Patches(Outbox log, Contents contents)
{
    /// <summary>Counts the patches that were neither applied nor superseded.</summary>
    public long Failures { get; private set; }

    /// <summary>The keys that were patched since the running snapshot began; null without one.</summary>
    public HashSet<byte[]>? SinceSnapshot { get; private set; }

    public void TrackSnapshot(bool isRunning) => SinceSnapshot = isRunning ? new(BytesComparer.Instance) : null;

    /// <summary>
    /// False, without any change, if a message lacks a base. Otherwise this applies and logs whole documents for the
    /// patches whose bases are only kept aside.
    /// </summary>
    public bool TryPrepare(Mutations message, PatchChain[] chains)
    {
        var bases = contents.Renewals.Bases;
        var lacking = Array.FindAll(chains, LacksBase);
        foreach (var chain in lacking)
        {
            if (!bases.TryGet(message, chain, out var kept) || !chain.AppliesTo(kept.Version, kept.Value.Length))
                return false;
        }
        foreach (var chain in lacking)
        {
            bases.TryGet(message, chain, out var kept);
            var whole = chain.ResultOf(kept);
            Note(chain.Name);
            if (contents.Apply(whole, out var previous))
                contents.Conflicts.NoteApplied(whole, previous);
            log.Persist(EntriesItem.Of(whole));
        }
        return true;
    }

    /// <inheritdoc cref="Contents.Apply"/>
    public bool Apply(in EntryRecord record, out VersionStamp previous)
    {
        previous = contents.Keyspace.Documents.VersionOf(record.Key);
        if (previous >= record.Version)
            return false;
        contents.Patched.OnPatching(record.Key);
        if (PatchChain.PatchOf(record) is { } patch && TryApply(record.Key, record.Version, record.ExpiresAtMs, patch))
            return true;
        Failures++;
        return false;
    }

    /// <inheritdoc cref="DocumentStore.TryPatch"/>
    public bool TryApply(ReadOnlySpan<byte> name, VersionStamp version, long expiresAtMs, Patch patch)
    {
        Note(name);
        return contents.Keyspace.Documents.TryPatch(name, version, expiresAtMs, patch);
    }

    // This reads a cold base, and reuses the buffers of the earlier ones.
    private bool LacksBase(PatchChain chain)
    {
        contents.Keyspace.Cold.BeginTurn();
        return !chain.AppliesTo(contents.Keyspace);
    }

    private void Note(ReadOnlySpan<byte> name) => SinceSnapshot?.Add(StorageKey.Parse(name).Owner.ToArray());
}
