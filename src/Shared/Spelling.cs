namespace KvStore;

/// <summary>Finds the name that a mistyped word probably stands for.</summary>
internal static class Spelling
{
    /// <summary>Longer words get no suggestion: the distance costs the product of the lengths.</summary>
    private const int MaxSuggestedLength = 64;

    /// <summary>The first of the closest candidates; null if none is close.</summary>
    public static string? Nearest(string word, IEnumerable<string> candidates)
    {
        if (word.Length > MaxSuggestedLength)
            return null;
        string? best = null;
        var bestDistance = Math.Max(1, word.Length / 3) + 1;
        foreach (var candidate in candidates)
        {
            if (candidate.Length > MaxSuggestedLength)
                continue;
            var distance = Distance(word, candidate);
            if (distance < bestDistance)
                (best, bestDistance) = (candidate, distance);
        }
        return best;
    }

    /// <summary>
    /// Edits (insert, delete, replace, swap neighbours) from one word to the other: optimal string alignment.
    /// </summary>
    private static int Distance(string from, string to)
    {
        int[] beforePrevious = [];
        var previous = Enumerable.Range(0, to.Length + 1).ToArray();
        for (var i = 1; i <= from.Length; i++)
        {
            var current = new int[to.Length + 1];
            current[0] = i;
            for (var j = 1; j <= to.Length; j++)
            {
                var same = from[i - 1] == to[j - 1];
                current[j] = Math.Min(Math.Min(previous[j] + 1, current[j - 1] + 1), previous[j - 1] + (same ? 0 : 1));
                if (i > 1 && j > 1 && from[i - 1] == to[j - 2] && from[i - 2] == to[j - 1])
                    current[j] = Math.Min(current[j], beforePrevious[j - 2] + 1);
            }
            (beforePrevious, previous) = (previous, current);
        }
        return previous[to.Length];
    }
}
