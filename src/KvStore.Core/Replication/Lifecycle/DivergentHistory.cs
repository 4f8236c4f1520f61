namespace KvStore.Core.Replication.Lifecycle;

/// <summary>The fate of a generation that meets another.</summary>
internal enum GenerationVerdict
{
    Stays,

    /// <summary>Its replicas set their data aside and load the other generation.</summary>
    Discarded,

    /// <summary>Both are established, and an operator has to choose.</summary>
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
        var (older, younger) = IsOlder(mine, theirs) ? (mine, theirs) : (theirs, mine);
        if (FindSurvivor(older, younger) is not { } survivor)
            return GenerationVerdict.Undecided;
        return survivor == mine ? GenerationVerdict.Stays : GenerationVerdict.Discarded;
    }

    public static bool IsOlder(GenerationStanding one, GenerationStanding other) =>
        (one.FoundedMs, one.Generation).CompareTo((other.FoundedMs, other.Generation)) < 0;

    private static GenerationStanding? FindSurvivor(GenerationStanding older, GenerationStanding younger)
    {
        if (older.Replaces == younger.Generation)
            return older;
        if (younger.Replaces == older.Generation)
            return younger;
        // A generation that was never written has nothing to lose.
        if (older.IsWritten != younger.IsWritten)
            return older.IsWritten ? older : younger;
        // With the default of one voter, a single node on a new disk would be established by itself.
        if (!IsEstablished(younger) || (younger.Nodes == 1 && older.Nodes > 1))
            return older;
        if (!IsEstablished(older))
            return younger;
        return older.IsWritten ? null : older;
    }

    private static bool IsEstablished(GenerationStanding generation) => generation.Nodes > generation.Voters / 2;
}
