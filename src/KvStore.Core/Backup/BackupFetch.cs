using KvStore.Core.Storage;

namespace KvStore.Core.Backup;

/// <summary>Begins to read the cold values that a <see cref="BackupWalk"/> is about to visit.</summary>
/// <param name="tier">Reads them.</param>
/// <param name="maxBytes">Values beyond this are left to the walk.</param>
public sealed class BackupFetch(ColdTier tier, long maxBytes)
{
    private ColdFetch _fetch = new(maxBytes) { IsScan = true };

    /// <summary>The bytes of the entries that it has seen, cold or not.</summary>
    internal long Bytes { get; private set; }

    /// <inheritdoc cref="ColdFetch.Wait"/>
    internal Wait? Wait => _fetch.Wait;

    internal void Add(ReadOnlySpan<byte> storageKey, in EntryView entry)
    {
        Bytes += storageKey.Length + entry.Length;
        tier.Fetch(storageKey, ref _fetch);
    }

    internal void AddChunks(ReadOnlySpan<byte> key)
    {
        Bytes += Math.Max(tier.BytesOf(key), Chunks.Bytes);
        tier.FetchAll(key, ref _fetch);
    }
}
