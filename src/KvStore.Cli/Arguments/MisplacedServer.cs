using KvStore.Migration.Errors;

namespace KvStore.Cli.Arguments;

/// <summary>
/// Refuses a server's URL or connection string in place of a file or a name. Otherwise a verb could succeed on another
/// server, and put the password into a folder's name or a node's log.
/// </summary>
internal static class MisplacedServer
{
    private static readonly string[] Schemes = ["redis://", "rediss://", "valkey://", "valkeys://"];

    /// <summary>Checks every file and name of a command line.</summary>
    /// <exception cref="UsageException">The line has one.</exception>
    public static void Check(CommandLine line)
    {
        foreach (var (place, word) in PlacesOf(line))
        {
            if (word is not null && NamesServer(word) && !Path.Exists(word))
                throw new UsageException($"{place} does not take a server's URL or login; name the server with -u URL");
        }
    }

    private static IEnumerable<(string Place, string? Word)> PlacesOf(CommandLine line)
    {
        yield return ("--user", line.Access.User);
        yield return ("--cacert", line.Access.Authorities);
        yield return ("--cert", line.Access.Certificate);
        yield return ("--key", line.Access.Key);
        yield return ($"cluster {line.Cluster?.Verb}", line.Cluster?.Address);
        if (line.Data is not { } data)
            yield break;
        // The name of a key may be anything.
        foreach (var option in data.Options.Where(static option => option.Key != "--match"))
        {
            foreach (var value in option)
                yield return (option.Key, value);
        }
        var takesKeys = data.Verb is "watch" or "shards";
        var takesServer = data.Verb == "import" || data.Flags.Overlaps(["--follow", "--finish"]);
        foreach (var word in takesKeys || takesServer ? [] : data.Words)
            yield return (data.Verb, word);
    }

    private static bool NamesServer(string word) =>
        Array.Exists(Schemes, scheme => word.StartsWith(scheme, StringComparison.OrdinalIgnoreCase))
        || (PasswordMask.HasPassword(word) && !IsPath(word));

    // Such as backups/10:00@n1, or a prefix in a bucket. A login comes before the first single slash.
    private static bool IsPath(string word)
    {
        var start = word.Split("://", 2)[^1].Split('/', '\\');
        return start.Length > 1 && !start[0].AsSpan().ContainsAny(':', '@', '=');
    }
}
