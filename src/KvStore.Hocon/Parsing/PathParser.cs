using System.Text;

namespace KvStore.Hocon.Parsing;

/// <summary>
/// A path, as a key or inside <c>${}</c>: <c>element ('.' element)*</c>. An element is quoted and unquoted strings side
/// by side. Spaces inside a path belong to it: <c>a b c</c> is the key <c>"a b c"</c>.
/// </summary>
internal static class PathParser
{
    public static IReadOnlyList<string> Parse(TextCursor cursor) => Parse(cursor, out _);

    /// <summary>Reads a path, and tells where its first unquoted space is.</summary>
    public static IReadOnlyList<string> Parse(TextCursor cursor, out Gap? firstGap)
    {
        firstGap = null;
        List<string> elements = [];
        while (true)
        {
            elements.Add(TakeElement(cursor, elements, ref firstGap));
            if (cursor.Peek() != '.')
                return elements;
            cursor.Take();
            if (elements.Count == HoconLimits.MaxNesting)
                throw cursor.Error($"nested deeper than {HoconLimits.MaxNesting} levels");
        }
    }

    private static string TakeElement(TextCursor cursor, List<string> before, ref Gap? firstGap)
    {
        if (!Continues(cursor) || cursor.Peek() == '.')
            throw cursor.Error($"expected a key here, found {cursor.Describe()}");
        var text = new StringBuilder();
        while (Continues(cursor) && cursor.Peek() != '.')
        {
            if (cursor.TakeSpaces() is { Length: > 0 } spaces)
            {
                firstGap ??= new Gap([.. before, text.ToString()], cursor.Position, cursor.Describe());
                text.Append(spaces);
            }
            else
            {
                text.Append(cursor.Peek() == '"'
                    ? StringParser.TakeQuoted(cursor)
                    : StringParser.TakeUnquoted(cursor, stopAtDot: true));
            }
        }
        return text.ToString();
    }

    // Whether more of the path follows on this line, perhaps after spaces.
    private static bool Continues(TextCursor cursor)
    {
        var ahead = 0;
        while (TextCursor.IsSpace(cursor.Peek(ahead)))
            ahead++;
        return cursor.Peek(ahead) == '"' || StringParser.AtUnquoted(cursor, ahead);
    }

    /// <summary>A space in a path. If no separator follows the path, this is where it was forgotten.</summary>
    /// <param name="Before">The path up to the space.</param>
    /// <param name="Position">Where the text goes on.</param>
    /// <param name="Found">The character there.</param>
    internal sealed record Gap(IReadOnlyList<string> Before, SourcePosition Position, string Found);
}
