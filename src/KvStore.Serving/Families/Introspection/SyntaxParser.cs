namespace KvStore.Serving.Families.Introspection;

/// <summary>
/// Reads the syntax of a command as the table has it for people, and makes the tree of arguments of it that programs
/// want.
/// <code>
/// choice   = sequence { "|" sequence }
/// sequence = { WORD { value } | value | "[" choice "]" | "..." }
/// value    = name | "&lt;" choice "&gt;"
/// </code>
/// A word in capitals stands for itself, and before its values. Three dots repeat what stands before them:
/// <c>key value [key value ...]</c>, <c>[section ...]</c>.
/// </summary>
internal sealed class SyntaxParser
{
    private static readonly HashSet<string> KeyNames =
        new(["key", "source", "destination", "newkey"], StringComparer.Ordinal);

    private static readonly HashSet<string> IntegerNames = new(
        [
            "client-id", "count", "cursor", "db", "decrement", "end", "increment", "index", "milliseconds", "numkeys",
            "numreplicas", "offset", "protover", "seconds", "slot", "start", "timeout", "version",
        ],
        StringComparer.Ordinal);

    private readonly string[] _words;
    private readonly bool _hasKeys;
    private int _at;

    private SyntaxParser(string syntax, bool hasKeys)
    {
        foreach (var sign in (ReadOnlySpan<string>)["[", "]", "<", ">", "|"])
            syntax = syntax.Replace(sign, $" {sign} ", StringComparison.Ordinal);
        _words = syntax.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        _hasKeys = hasKeys;
    }

    /// <summary>The arguments of a command.</summary>
    /// <param name="syntax">As in the table.</param>
    /// <param name="hasKeys">Whether the command has keys: a <c>key</c> is one only there.</param>
    public static IReadOnlyList<SyntaxArgument> Parse(string syntax, bool hasKeys)
    {
        var parser = new SyntaxParser(syntax, hasKeys);
        var alternatives = parser.ReadChoice();
        return alternatives.Count == 1 ? alternatives[0] : [OneOf(alternatives)];
    }

    private List<List<SyntaxArgument>> ReadChoice()
    {
        var alternatives = new List<List<SyntaxArgument>> { ReadSequence() };
        while (Take("|"))
            alternatives.Add(ReadSequence());
        return alternatives;
    }

    private List<SyntaxArgument> ReadSequence()
    {
        var read = new List<SyntaxArgument>();
        while (_at < _words.Length && _words[_at] is not ("|" or "]" or ">"))
        {
            if (Take("..."))
                read[^1] = read[^1] with { IsMultiple = true };
            else if (Take("["))
                AddOptional(read);
            else if (IsToken(_words[_at]))
                read.Add(ReadToken(_words[_at++]));
            else
                read.Add(ReadValue());
        }
        return read;
    }

    /// <summary>
    /// What stands in brackets may be left out; or it says that what stands before them may be repeated.
    /// </summary>
    private void AddOptional(List<SyntaxArgument> read)
    {
        var start = _at;
        var alternatives = ReadChoice();
        var isRepetition = _at > start && _words[_at - 1] == "...";
        Take("]");
        var inner = alternatives[0];
        var before = read.Count - inner.Count;
        if (isRepetition && before >= 0 && read.Skip(before).Zip(inner).All(static p => p.First.IsRepeatedBy(p.Second)))
        {
            var repeated = Together(read[before..]);
            read.RemoveRange(before, inner.Count);
            var repeatsToken = inner.Count == 1 && inner[0].Token is not null;
            read.Add(repeated with { IsMultiple = true, RepeatsToken = repeatsToken });
            return;
        }
        read.Add((alternatives.Count == 1 ? Together(inner) : OneOf(alternatives)) with { IsOptional = true });
    }

    private SyntaxArgument ReadToken(string token)
    {
        var values = new List<SyntaxArgument>();
        while (_at < _words.Length && _words[_at] is not ("|" or "]" or ">" or "[" or "...") && !IsToken(_words[_at]))
        {
            values.Add(ReadValue());
            // What a count announces is an argument of its own, as after IDS.
            if (_words[_at - 1].StartsWith("num", StringComparison.Ordinal))
                break;
        }
        return values.Count == 0
            ? new SyntaxArgument(token.ToLowerInvariant(), SyntaxArgument.PureToken) { Token = token }
            : Together(values) with { Token = token };
    }

    private SyntaxArgument ReadValue()
    {
        if (!Take("<"))
            return new SyntaxArgument(_words[_at], TypeOf(_words[_at++]));
        var alternatives = ReadChoice();
        Take(">");
        return alternatives.Count == 1 ? Together(alternatives[0]) : OneOf(alternatives);
    }

    private static SyntaxArgument OneOf(List<List<SyntaxArgument>> alternatives)
    {
        var arguments = alternatives.ConvertAll(Together);
        return new SyntaxArgument(NameOf(arguments), SyntaxArgument.OneOf) { Arguments = arguments };
    }

    private static SyntaxArgument Together(List<SyntaxArgument> sequence) => sequence.Count == 1
        ? sequence[0]
        : new SyntaxArgument(NameOf(sequence), SyntaxArgument.Block) { Arguments = sequence };

    private static string NameOf(List<SyntaxArgument> parts) => string.Join('_', parts.Select(static p => p.Name));

    private static bool IsToken(string word) => word.Any(char.IsAsciiLetterUpper) && !word.Any(char.IsAsciiLetterLower);

    private string TypeOf(string name)
    {
        if (_hasKeys && KeyNames.Contains(name))
            return SyntaxArgument.Key;
        if (name == "pattern")
            return "pattern";
        if (name.StartsWith("unix-", StringComparison.Ordinal))
            return "unix-time";
        return IntegerNames.Contains(name) ? "integer" : "string";
    }

    private bool Take(string word)
    {
        if (_at >= _words.Length || _words[_at] != word)
            return false;
        _at++;
        return true;
    }
}
