using KvStore.Search.Text;

namespace KvStore.Search.Language.Excerpts;

/// <summary>A part of a text, and the matches in it.</summary>
internal readonly record struct Fragment(int Start, int End, ArraySegment<Match> Matches);

/// <summary>Chooses the parts of a text for SUMMARIZE, with the same borders as in RediSearch.</summary>
internal static class Fragments
{
    /// <summary>Matches that are more words apart are in different fragments.</summary>
    private const int MaxGap = 8;

    /// <summary>Context is asked for in words, but measured in bytes.</summary>
    private const long BytesPerWord = 6;

    /// <summary>The fragments with the most different words of the query, in the order of the text.</summary>
    public static IEnumerable<Fragment> Best(string text, Match[] matches, Summary summary)
    {
        var best = Group(matches)
            .OrderByDescending(static group => group.Matches.DistinctBy(static match => match.Word).Count())
            .Take(summary.Fragments).OrderBy(static group => group.Start).ToList();
        return best.Select((group, i) => WithContext(
            text, group, summary.ContextWords,
            first: i == 0 ? 0 : best[i - 1].End, last: i + 1 < best.Count ? best[i + 1].Start : text.Length - 1));
    }

    /// <summary>The beginning of a text without matches, about as long as its fragments would be.</summary>
    public static string Head(string text, Summary summary)
    {
        var bytes = (((double)summary.Fragments * summary.ContextWords) + 1) * BytesPerWord;
        if (bytes >= text.Length)
            return text;
        var end = (int)bytes;
        while (end > 0 && !Words.IsSeparator(text[end - 1]))
            end--;
        return text[..end];
    }

    private static IEnumerable<Fragment> Group(Match[] matches)
    {
        for (int first = 0, next = 1; first < matches.Length; next++)
        {
            if (next < matches.Length && matches[next].Position - matches[next - 1].Position <= MaxGap)
                continue;
            yield return new(matches[first].Start, matches[next - 1].End, new(matches, first, next - first));
            first = next;
        }
    }

    // The words between the matches count as context, and each side gets half of the rest.
    private static Fragment WithContext(string text, Fragment group, int words, int first, int last)
    {
        words -= group.Matches[^1].Position - group.Matches[0].Position + 1 - group.Matches.Count;
        if (words <= 0)
            return group;
        var reach = words / 2 * BytesPerWord;
        return group with
        {
            Start = SkipWord(text, (int)Math.Max(group.Start - reach, first), group.Start),
            End = last < group.End ? group.End : SkipWord(text, (int)Math.Min(group.End + reach, last), group.End) + 1,
        };
    }

    // Moves towards a limit, past the word that a border may have cut and the separators next to it.
    private static int SkipWord(string text, int offset, int limit)
    {
        var step = Math.Sign(limit - offset);
        while (offset != limit && !Words.IsSeparator(text[offset]))
            offset += step;
        while (offset != limit && Words.IsSeparator(text[offset]))
            offset += step;
        return offset;
    }
}
