namespace KvStore.Backup.Archive;

/// <summary>The time that a group's chains cover, by their marks.</summary>
/// <param name="EndMs">Its end in Unix milliseconds; null if no chain is complete.</param>
/// <param name="Gaps">The periods between chains that cannot be restored.</param>
public sealed record ArchiveCoverage(long? EndMs, IReadOnlyList<(long FromMs, long ToMs)> Gaps)
{
    internal static ArchiveCoverage Of(IEnumerable<ArchiveObject> objects)
    {
        var spans =
            from chain in objects.GroupBy(static found => found.Chain)
            let start = chain.OfType<StartMark>().MinBy(static mark => mark.TimeMs)
            let end = chain.OfType<EndMark>().MaxBy(static mark => mark.TimeMs)
            where end is not null
            // An end mark alone is what pruning keeps of the chain before a gap.
            let startMs = start?.TimeMs ?? end.TimeMs
            orderby startMs
            select (startMs, end.TimeMs);
        var gaps = new List<(long, long)>();
        long? endMs = null;
        foreach (var (fromMs, toMs) in spans)
        {
            if (fromMs > endMs)
                gaps.Add((endMs.Value, fromMs));
            endMs = Math.Max(endMs ?? 0, toMs);
        }
        return new(endMs, gaps);
    }
}
