namespace KvStore.Backup.Archive;

/// <summary>Finds the objects that no moment from a cutoff on needs.</summary>
internal static class ArchivePruning
{
    /// <summary>
    /// Old end marks come first and pieces last, so that an interrupted deletion leaves no false gap, and no start mark
    /// without its pieces. The mark at which a gap begins stays until the whole gap is before the cutoff.
    /// </summary>
    public static IEnumerable<ArchiveObject> Unneeded(IReadOnlyList<ArchiveObject> objects, long cutoffMs)
    {
        var gaps = ArchiveCoverage.Of(objects).Gaps.Where(gap => gap.ToMs > cutoffMs).ToList();
        return objects.GroupBy(static found => found.Chain)
            .SelectMany(chain => OfChain(chain, cutoffMs))
            .Where(found => found is not EndMark mark || !gaps.Exists(gap => gap.FromMs == mark.TimeMs))
            .OrderBy(static found => (found is Piece, found is StartMark, (found as EndMark)?.TimeMs));
    }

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
        });
    }
}
