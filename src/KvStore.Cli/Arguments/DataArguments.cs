using System.Globalization;
using KvStore.Cli.Errors;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Arguments;

/// <summary>What is to be done with the data: <c>kv verb [word …] [flag …]</c>.</summary>
/// <param name="Verb">One of <see cref="Verbs"/>.</param>
/// <param name="Words">What it is about: a folder, a node, endpoints, a count.</param>
/// <param name="Flags">The verb's own flags that were given.</param>
internal sealed record DataArguments(string Verb, IReadOnlyList<string> Words, IReadOnlySet<string> Flags)
{
    /// <summary>Accepts a job that is done only in part.</summary>
    public const string AllowPartial = "--allow-partial";

    /// <summary>The verbs.</summary>
    public static readonly IReadOnlyDictionary<string, VerbSyntax> Verbs =
        new Dictionary<string, VerbSyntax>(StringComparer.Ordinal)
    {
        ["doctor"] = new(0, 0, ""),
        ["verify"] = new(0, int.MaxValue, "[ENDPOINT ...]", [AllowPartial]),
        ["repair"] = new(0, 0, ""),
        ["backup"] = new(
            1, 1, "DIR", ["--check"], ["--exact"], ["--users"], ["--settings"], ["--data-only"], [AllowPartial]),
        ["restore"] = new(
            0, int.MaxValue, "DIR|FILE.kvb", ["--replace", "--merge", "--newer", "--missing"],
            ["--plain-keys", "--encoded-keys"], ["--users"], ["--settings"], ["--without-pins"], ["--dry-run"],
            ["--force"], ["--overwrite"], ["--data-only"], [AllowPartial])
        {
            Options = ["--until", "--match", "--db", "--output"],
        },
        ["history"] = new(0, int.MaxValue, "[FOLDER ...]", ["--purge", "--verify"], ["--yes"]),
        ["import"] = new(
            1,
            1,
            "FILE|URL",
            ["--dry-run"],
            ["--follow", "--finish"],
            ["--force"],
            ["--replace"],
            [AllowPartial],
            ["--as-strings"],
            ["--header", "--no-header"],
            ["--trim", "--no-trim"],
            ["--quotes", "--no-quotes"])
        {
            Options = ["--format", "--db", "--delimiter", "--skip-lines", "--encoding", "--columns", "--ttl-unit"],
        },
        ["export"] = new(
            0, 1, "[FILE]", ["--with-json"], ["--with-modules"], ["--no-functions"], ["--follow", "--finish"],
            ["--force"], ["--replace"], [AllowPartial])
        {
            Options = ["--match", "--db", "--format", "--for"],
        },
        ["replicas"] = new(0, 0, ""),
        ["voters"] = new(0, 3, "[add NODE | remove NODE | replace OLD NEW]"),
        ["forget"] = new(1, 1, "NODE", ["--yes"]),
        ["keep"] = new(0, 0, "", ["--yes"]),
        ["conflicts"] = new(0, 1, "[COUNT]"),
        ["watch"] = new(0, 1, "[PREFIX]", ["--list"]) { Options = ["--db", "--cursor"] },
        ["proxy"] = new(0, 0, "") { Options = ["--listen", "--at"] },
        ["shards"] = new(0, 2, "[pin PREFIX | unpin PREFIX]") { Options = ["--db", "--group"] },
        ["rebalance"] =
            new(0, 0, "", ["--yes"], ["--cancel", "--discard-strays"], ["--pin", "--without-pins"])
            {
                Options = ["--drain", "--undrain", "--throttle"],
            },
        ["actor"] = new(1, 1, "hierarchy") { Options = ["--depth", "-d", "--start", "-s"] },
        ["remote"] = new(0, 1, "[stats]"),
        ["log"] = new(1, 2, "tail | history | level [LEVEL]"),
        ["certs"] = new(2, int.MaxValue, "create DIR HOST ... | show FILE ..."),
    };

    /// <summary>The values of the verb's own options.</summary>
    public ILookup<string, string> Options { get; init; } =
        Array.Empty<string>().ToLookup(static name => name, StringComparer.Ordinal);

    /// <summary>
    /// Whether <paramref name="words"/> mean this. A host of such a name is still reached, as <c>verify:6100</c>.
    /// </summary>
    public static bool Begin(ReadOnlySpan<string> words) => Verbs.ContainsKey(words[0])
        // "doctor 6100" named a host before there was such a verb.
        && words is not ["doctor" or "actor" or "remote" or "log" or "proxy", [>= '0' and <= '9', ..], ..]
        && !(words is ["history" or "watch", var port, ..]
            && ushort.TryParse(port, CultureInfo.InvariantCulture, out _));

    /// <summary>True when <paramref name="word"/> is a flag of the verb.</summary>
    public static bool IsFlag(string verb, string word) =>
        Verbs[verb].Flags.Any(choices => choices.Contains(word, StringComparer.Ordinal));

    /// <summary>Reads <c>--name value</c> or <c>--name=value</c>; null if the word is no option of the verb.</summary>
    /// <exception cref="UsageException">The value is missing.</exception>
    public static (string Name, string Value)? TakeOption(string verb, ReadOnlySpan<string> words, ref int at)
    {
        var parts = words[at].Split('=', 2);
        if (!Verbs[verb].Options.Contains(parts[0], StringComparer.Ordinal))
            return null;
        var value = parts.Length == 2 ? parts[1] : ++at < words.Length ? words[at] : "";
        return value.Length > 0 && !value.StartsWith("--", StringComparison.Ordinal)
            ? (parts[0], value)
            : throw new UsageException($"{parts[0]} takes a value");
    }

    /// <summary>Success means that the job is done, unless the operator accepts less.</summary>
    public int ExitCodeOf(bool isComplete) =>
        isComplete || Flags.Contains(AllowPartial) ? ExitCode.Ok : ExitCode.ErrorReply;

    /// <summary>The value of an option that is a whole number; null if it was not given.</summary>
    /// <exception cref="UsageException">It is no such number.</exception>
    public int? Number(string option) => Options[option].LastOrDefault() is not { } text ? null
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number
        : throw new UsageException($"{option} takes a number, not '{text}'");

    /// <summary>Checks what was given to the verb.</summary>
    /// <exception cref="UsageException">It takes more or less.</exception>
    public static DataArguments Create(
        string verb, IReadOnlyList<string> words, IReadOnlySet<string> flags, ILookup<string, string> options)
    {
        var syntax = verb == "restore"
            ? RestoreForms.Choose(Verbs[verb], [.. flags, .. options.Select(static option => option.Key)])
            : Verbs[verb];
        if (words.Count < syntax.Least)
            throw new UsageException($"{verb} takes {syntax.Takes}");
        // As from a shell variable that is not set.
        if (verb is "backup" or "restore" or "import" or "export" or "history" && words.Any(string.IsNullOrEmpty))
            throw new UsageException($"{verb} was given an empty name");
        if (words.Count > syntax.Most)
        {
            // A word after a URL may be its password, or the rest of one that has a space.
            throw new UsageException(words.Any(PasswordMask.MayHavePassword)
                ? $"{verb} was given too many arguments"
                : $"{verb} does not take '{words[syntax.Most]}'");
        }
        foreach (var choices in syntax.Flags)
        {
            if (choices.Where(flags.Contains).ToList() is [var first, var second, ..])
                throw new UsageException($"{verb} takes {first} or {second}, not both");
        }
        return new DataArguments(verb, words, flags) { Options = options };
    }
}

/// <summary>A verb's number of words, their names in help, and its flags in groups that exclude each other.</summary>
internal sealed record VerbSyntax(int Least, int Most, string Takes, params string[][] Flags)
{
    /// <summary>Its options that take a value.</summary>
    public IReadOnlyList<string> Options { get; init; } = [];
}
