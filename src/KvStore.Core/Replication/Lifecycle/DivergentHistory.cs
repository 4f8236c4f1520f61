namespace KvStore.Core.Replication.Lifecycle;

// When two generations meet, they exchange the facts for DiscardRule:
//
// * A generation that was never written has nothing to lose. This is how a new node that started alone joins a cluster.
//   The users of the founder's ACL file do not count as a write: they are logged at clock 0, before the keyspace is
//   complete.
// * The younger generation is an accident if its nodes are no majority of its voters, or if it has one node and no
//   commit while the older has several nodes.
//
// So an older generation that was written is never discarded without an operator. Age comes from the founders' wall
// clocks, and a generation without a founding time is the older. At worst, a wrong clock makes a side without commits
// set its data aside, or involves an operator needlessly.

/// <summary>The fate of a generation that meets another.</summary>
internal enum GenerationVerdict
{
    Stays,

    /// <summary>Its replicas set their data aside and load the other generation.</summary>
    Discarded,

    /// <summary>Neither may be discarded, so an operator has to choose.</summary>
    Undecided,
}

/// <summary>
/// Decides between two generations. Their keyspaces are never merged, because neither knows the other's deletions. The
/// verdict depends on the two standings alone, so both sides reach the same one.
/// </summary>
internal static class DivergentHistory
{
    public static GenerationVerdict Judge(GenerationStanding mine, GenerationStanding theirs)
    {
        if (DiscardRule.Allows(Against(mine, theirs)))
            return GenerationVerdict.Discarded;
        return DiscardRule.Allows(Against(theirs, mine)) ? GenerationVerdict.Stays : GenerationVerdict.Undecided;
    }

    public static bool IsOlder(GenerationStanding one, GenerationStanding other) =>
        (one.FoundedMs, one.Generation).CompareTo((other.FoundedMs, other.Generation)) < 0;

    /// <summary>The facts that speak against one generation. They never suffice against both.</summary>
    public static Finding.OtherDatabase Against(GenerationStanding one, GenerationStanding other)
    {
        var isOlder = IsOlder(one, other);
        var isChosen = other.Replaces == one.Generation;
        // If an operator has chosen both, the older one stays.
        if (one.Replaces == other.Generation)
            return new() { IsChosen = isChosen && !isOlder };
        var (older, younger) = isOlder ? (one, other) : (other, one);
        var isAccident = IsAccident(younger, older);
        var isYoungerPreferred = !isAccident && !IsEstablished(older);
        var losesIfBothEmpty = isOlder == isYoungerPreferred;
        var isYoungerAccident = !isOlder && isAccident;
        return new()
        {
            IsChosen = isChosen,
            IsUnwritten = !one.IsWritten && (other.IsWritten || losesIfBothEmpty),
            IsAccidental = isYoungerAccident && other.IsWritten,
        };
    }

    private static bool IsAccident(GenerationStanding younger, GenerationStanding older)
    {
        // With the default of one voter, a single node on a new disk would be established by itself.
        // Commits must not rest on the clocks that say which is older, so those need an operator.
        var isLoneNewcomer = younger is { Nodes: 1, HasCommits: false } && older.Nodes > 1;
        return !IsEstablished(younger) || isLoneNewcomer;
    }

    private static bool IsEstablished(GenerationStanding generation) =>
        new Voters(generation.Voters).IsMajority(generation.Nodes);
}
