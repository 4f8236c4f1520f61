using System.Text;
using KvStore.Search.Model;

namespace KvStore.Search.Language.Excerpts;

/// <summary>Highlights and summarizes the texts of one reply.</summary>
internal sealed class ExcerptWriter(MatchFinder finder, Budget budget)
{
    /// <summary>Bounds the memory for matches, which a long tag or separator multiplies.</summary>
    private const int MaxAddedBytes = 32 << 20;

    private const int BytesPerMatch = 32;
    private const int BytesPerStep = 8;

    private long _addedBytes;

    public string Write(Field field, string text, Highlight? highlight, Summary? summary)
    {
        var tags = highlight ?? new("", "");
        var bytes = (long)BytesPerMatch + tags.Open.Length + tags.Close.Length + (summary?.Separator.Length ?? 0);
        Match[] matches = field.IsIndexed ? [.. finder.In(field, text).Select(match => Count(match, bytes))] : [];
        if (summary is null || (matches is [] && highlight is not null))
            return Tagged(text, new(0, text.Length, matches), tags);
        return matches is []
            ? WithSingleSpaces(Fragments.Head(text, summary)).TrimEnd(' ')
            : string.Concat(Fragments.Best(text, matches, summary)
                .Select(fragment => WithSingleSpaces(Tagged(text, fragment, tags)) + summary.Separator));
    }

    private static string Tagged(string text, Fragment fragment, Highlight tags)
    {
        var (result, copied) = (new StringBuilder(), fragment.Start);
        foreach (var (start, end, _, _) in fragment.Matches)
        {
            result.Append(text.AsSpan(copied..start)).Append(tags.Open);
            result.Append(text.AsSpan(start..end)).Append(tags.Close);
            copied = end;
        }
        return result.Append(text.AsSpan(copied..fragment.End)).ToString();
    }

    private static string WithSingleSpaces(string text)
    {
        var result = new StringBuilder(text.Length);
        foreach (var c in text)
        {
            if (!char.IsAscii(c) || !char.IsWhiteSpace(c))
                result.Append(c);
            else if (result is not [.., ' '])
                result.Append(' ');
        }
        return result.ToString();
    }

    private Match Count(Match match, long bytes)
    {
        budget.Spend(bytes / BytesPerStep);
        return (_addedBytes += bytes) <= MaxAddedBytes ? match : throw new SearchException(
            $"ERR the matches of HIGHLIGHT or SUMMARIZE take more than {MaxAddedBytes} bytes; ask for fewer hits");
    }
}
