using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Arguments;

/// <summary>What is to be done with the cluster: <c>kv cluster verb [address]</c>.</summary>
/// <param name="Verb">One of <see cref="Verbs"/>.</param>
/// <param name="Address">The address of the member that the verb is about, or its name; null for those that take
/// none.</param>
internal sealed record ClusterArguments(string Verb, string? Address)
{
    /// <summary>
    /// The node that is asked unless <c>--at</c> names another: the first of a cluster on this machine.
    /// </summary>
    public static readonly Endpoint DefaultEndpoint = new("localhost", 6100);

    /// <summary>The verbs, and whether each requires a node. For <c>leader</c> it is optional.</summary>
    public static readonly IReadOnlyDictionary<string, bool> Verbs =
        new Dictionary<string, bool>(StringComparer.Ordinal)
    {
        ["show"] = false,
        ["status"] = false,
        ["members"] = false,
        ["leave"] = true,
        ["down"] = true,
        ["join"] = true,
        ["heal"] = false,
        ["tail"] = false,
        ["leader"] = false,
        ["down-unreachable"] = false,
        ["remove"] = true,
    };

    /// <summary>Whether <c>down-unreachable</c> may down a majority.</summary>
    public bool IsForced { get; init; }

    /// <summary>Whether <c>remove</c> goes ahead without asking.</summary>
    public bool IsConfirmed { get; init; }

    /// <summary>
    /// Whether <paramref name="words"/> mean this; a host of that name is written <c>cluster:6100</c>.
    /// </summary>
    public static bool Begin(ReadOnlySpan<string> words) => words[0] == "cluster";

    /// <summary>Reads the words that are no options.</summary>
    /// <exception cref="UsageException">There is no such verb, or it takes more or less.</exception>
    public static ClusterArguments Parse(IReadOnlyList<string> words)
    {
        var all = string.Join(", ", Verbs.Keys);
        if (words.Count == 0)
            throw new UsageException($"cluster takes a verb: {all}");
        if (!Verbs.TryGetValue(words[0], out var takesAddress))
        {
            throw new UsageException($"unknown cluster verb '{PasswordMask.Apply(words[0])}'; use one of {all}")
            {
                Suggestion = Spelling.Nearest(words[0], Verbs.Keys),
            };
        }
        if (words is ["remove"])
            throw new UsageException("cluster remove takes the name of a node, such as n3");
        if (takesAddress && words.Count == 1)
        {
            var what = words[0] == "join" ? "address of a node, such as" : "name or address of a node, such as n3 or";
            throw new UsageException($"cluster {words[0]} takes the {what} 127.0.0.1:4053");
        }
        var maxWords = takesAddress || words[0] == "leader" ? 2 : 1;
        if (words.Count > maxWords)
            throw new UsageException($"cluster {words[0]} does not take '{PasswordMask.Apply(words[maxWords])}'");
        return new ClusterArguments(words[0], words.ElementAtOrDefault(1));
    }
}
