using System.IO.Enumeration;
using KvStore.Search.Model;

namespace KvStore.Search.Text;

/// <summary>Tests words or tags against a pattern. Wildcards and edits count UTF-16 characters, not bytes.</summary>
internal sealed class TermMatcher(Pattern pattern, Budget budget)
{
    private const int ComparisonsPerStep = 8;

    // Doubling a leading star avoids a shortcut of FileSystemName that ignores escapes.
    private readonly string _characters =
        Decode(pattern is { Kind: PatternKind.Wildcard, Text: ['*', ..] } ? '*' + pattern.Text : pattern.Text);

    private int[]? _edits;

    /// <summary>Every match starts with this.</summary>
    public string Prefix { get; } = pattern.Kind switch
    {
        PatternKind.Exact or PatternKind.Prefix => pattern.Text,
        PatternKind.Wildcard => pattern.Text.Split(['*', '?', '\\'], 2)[0],
        _ => "",
    };

    public bool IsMatch(string term)
    {
        var passes = pattern.Kind is PatternKind.Wildcard or PatternKind.Infix ? pattern.Text.Length : 1L;
        budget.Spend(1 + (passes * term.Length / ComparisonsPerStep));
        return pattern.Kind switch
        {
            PatternKind.Exact => term == pattern.Text,
            PatternKind.Wildcard when term.Length == 0 => !pattern.Text.AsSpan().ContainsAnyExcept('*'),
            not PatternKind.Fuzzy when term.Length == 0 => false,
            PatternKind.Prefix => term.StartsWith(pattern.Text, StringComparison.Ordinal),
            PatternKind.Suffix => term.EndsWith(pattern.Text, StringComparison.Ordinal),
            PatternKind.Infix => term.Contains(pattern.Text, StringComparison.Ordinal),
            PatternKind.Wildcard => FileSystemName.MatchesSimpleExpression(_characters, Decode(term), false),
            _ => IsWithinEdits(Decode(term)),
        };
    }

    // The high bytes of invalid UTF-8 become lone surrogates, which no valid text has.
    private static string Decode(string text) =>
        Utf8Text.Decode(text) ?? string.Concat(text.Select(c => char.IsAscii(c) ? c : (char)(0xDC00 + c)));

    // Wagner-Fischer with one row. Lucene's automata allow two edits, and the query language three.
    private bool IsWithinEdits(string term)
    {
        if (Math.Abs(term.Length - _characters.Length) > pattern.MaxEdits)
            return false;
        var row = _edits ??= new int[_characters.Length + 1];
        for (var i = 0; i < row.Length; i++)
            row[i] = i;
        foreach (var c in term)
        {
            budget.Spend(1 + (row.Length / ComparisonsPerStep));
            var diagonal = row[0]++;
            for (var i = 1; i < row.Length; i++)
            {
                var replaced = diagonal + (c == _characters[i - 1] ? 0 : 1);
                diagonal = row[i];
                row[i] = Math.Min(replaced, Math.Min(row[i], row[i - 1]) + 1);
            }

            if (row.Min() > pattern.MaxEdits)
                return false;
        }

        return row[^1] <= pattern.MaxEdits;
    }
}
