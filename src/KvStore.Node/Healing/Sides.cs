namespace KvStore.Node.Healing;

/// <summary>
/// Which of two clusters of one database gives way. An order without ties, so that both sides come to the same answer
/// from the same two pictures: a majority of voters first, then more live registered replicas, then a settled one, then
/// the older, then the one with the lowest address.
/// </summary>
internal static class Sides
{
    /// <summary>
    /// Whether the first gives way to the second; null where they overlap, or one is no cluster, and there is nothing
    /// to compare.
    /// </summary>
    public static bool? IsLesser(ClusterPicture mine, ClusterPicture theirs)
    {
        if (mine.Members.Count == 0 || theirs.Members.Count == 0 || mine.Overlaps(theirs))
            return null;
        var (here, there) = (mine.HasMajority == true, theirs.HasMajority == true);
        if (here != there)
            return there;
        if (mine.Replicas.Count != theirs.Replicas.Count)
            return mine.Replicas.Count < theirs.Replicas.Count;
        // A cluster with an unreachable member admits nobody until that is downed.
        if (mine.IsSettled != theirs.IsSettled)
            return theirs.IsSettled;
        if (mine.SinceMs != theirs.SinceMs)
            return mine.SinceMs > theirs.SinceMs;
        var order = string.CompareOrdinal(mine.Members[0].Address, theirs.Members[0].Address);
        return order == 0 ? mine.Id > theirs.Id : order > 0;
    }

    /// <summary>
    /// Whether a lone node with a damaged folder may join the sender. It may have lost its registry, so it is enough
    /// that the sender recognises it.
    /// </summary>
    public static bool IsDonor(ClusterPicture mine, Sighting sighting, bool isRecognised) =>
        sighting is { IsAnswer: true, Picture: { Members.Count: > 0, Replicas.Count: > 0 } theirs }
            && mine.Members.Count == 1
            && !theirs.Members.Any(mine.Members.Contains)
            && (isRecognised || theirs.Sees.Contains(mine.Id));

    /// <summary>The one to which all others give way; of those that cannot be compared, the first.</summary>
    public static ClusterPicture Greatest(IEnumerable<ClusterPicture> pictures) =>
        pictures.Aggregate(static (greatest, next) => IsLesser(greatest, next) == true ? next : greatest);
}
