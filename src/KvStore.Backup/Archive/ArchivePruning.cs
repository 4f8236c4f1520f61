namespace KvStore.Backup.Archive;

/// <summary>Finds the objects that no moment from a cutoff on needs.</summary>
internal static class ArchivePruning
{
    /// <summary>Start marks come first, so that an interrupted deletion leaves no mark without its pieces.</summary>
    public static IEnumerable<ArchiveObject> Unneeded(IEnumerable<ArchiveObject> objects, long cutoffMs) => objects
        .GroupBy(static found => found.Chain)
        .SelectMany(chain => OfChain(chain, cutoffMs))
        .OrderBy(static found => found is not StartMark);

    private static IEnumerable<ArchiveObject> OfChain(IGrouping<ChainId, ArchiveObject> chain, long cutoffMs)
    {
        var endMs = chain.OfType<EndMark>().Max(static mark => (long?)mark.TimeMs) ?? chain.Key.CreatedMs;
        if (endMs < cutoffMs)
            return chain;
        var first = chain.OfType<StartMark>().OrderBy(static mark => mark.Snapshot)
            .TakeWhile(mark => mark.TimeMs <= cutoffMs).LastOrDefault();
        return chain.Where(found => found switch
        {
            StartMark mark => mark.Snapshot < first?.Snapshot,
            EndMark mark => mark.TimeMs < endMs,
            Piece piece => piece.Number < (piece.IsSnapshot ? first?.Snapshot : first?.Segment),
            _ => false,
        });
    }
}
