using KvStore.Migration.Errors;

namespace KvStore.Cli.Arguments;

/// <summary>The forms of <c>kv restore</c>: from a backup, to a moment, and from a moment into a file.</summary>
internal static class RestoreForms
{
    /// <summary>Narrows the verb's syntax to the form that the given flags and options select.</summary>
    /// <exception cref="UsageException">One of them belongs to another form.</exception>
    public static VerbSyntax Choose(VerbSyntax syntax, List<string> given)
    {
        if (!given.Contains("--merge") && !given.Contains("--replace"))
            Refuse("only with --merge or --replace", "--overwrite");
        if (!given.Contains("--until"))
        {
            Refuse("only with --until TIME", "--dry-run", "--match", "--db", "--output", "--force");
            return syntax with { Least = 1, Most = 1, Takes = syntax.Takes + ", or --until TIME" };
        }
        Refuse("or --until, not both; --missing keeps later writes", "--newer");
        Refuse("or --until, not both", "--plain-keys", "--encoded-keys", "--users", "--settings", "--data-only");
        if (given.Contains("--output"))
            Refuse("or --output, not both", "--replace", "--merge", "--missing", "--dry-run", "--without-pins");
        return syntax;

        void Refuse(string rule, params string[] names)
        {
            if (Array.Find(names, given.Contains) is { } name)
                throw new UsageException($"restore takes {name} {rule}");
        }
    }
}
