using KvStore.Cli.Arguments;

namespace KvStore.Cli.Tests;

/// <summary>Command lines from the parser's own tables, so that a new verb or option is tested too.</summary>
internal static class EveryVerb
{
    /// <summary>Each verb, with <paramref name="word"/> for each argument that it requires.</summary>
    public static IEnumerable<string[]> Lines(string word)
    {
        foreach (var (verb, takesNode) in ClusterArguments.Verbs)
            yield return takesNode ? ["cluster", verb, word] : ["cluster", verb];
        foreach (var (verb, syntax) in DataArguments.Verbs)
            yield return [verb, .. Enumerable.Repeat(word, verb == "restore" ? 1 : syntax.Least)];
    }

    /// <summary>Each verb with <paramref name="word"/> as an argument, and as each option's value.</summary>
    public static IEnumerable<string[]> WithWordAnywhere(string word)
    {
        foreach (var verb in ClusterArguments.Verbs.Keys)
            yield return ["cluster", verb, word];
        foreach (var (verb, syntax) in DataArguments.Verbs)
        {
            string[] required = [verb, .. Enumerable.Repeat("-", syntax.Least)];
            yield return [verb, word];
            yield return [verb, word, word];
            foreach (var flag in syntax.Flags.SelectMany(static choices => choices))
                yield return [verb, flag, word];
            foreach (var option in syntax.Options)
            {
                yield return [.. required, option, word];
                yield return [.. required, $"{option}={word}"];
            }
        }
    }
}
