using System.Globalization;
using System.Text;
using KvStore.Client;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Arguments;

/// <summary>
/// The command line: <c>kv { option } [ endpoint ] [ command { argument } ]</c>. Options stand before the endpoint,
/// which is the first node of this machine when it is left out, and what follows is the command, untouched, whatever it
/// looks like. Or <c>kv cluster verb [ node ]</c>, or <c>kv verb { word }</c> for the data, with options anywhere,
/// since nothing there belongs to the server.
/// </summary>
internal sealed record CommandLine : ConnectOptions
{
    /// <summary>Print replies as JSON.</summary>
    public bool Json { get; private init; }

    /// <summary>Only print the help.</summary>
    public bool Help { get; private init; }

    /// <summary>Only print the version.</summary>
    public bool Version { get; private init; }

    /// <summary>The command; empty for an interactive session.</summary>
    public IReadOnlyList<byte[]> Command { get; private init; } = [];

    /// <summary>What to do with the cluster, instead of a command; null for one.</summary>
    public ClusterArguments? Cluster { get; private init; }

    /// <summary>What to do with the data, instead of a command; null for one.</summary>
    public DataArguments? Data { get; private init; }

    /// <summary>Whether <c>--password-file</c> was given.</summary>
    public bool HasPasswordFile { get; private init; }

    private TargetOptions Target { get; init; } = new();

    /// <summary>Reads the words behind <c>kv</c>.</summary>
    /// <exception cref="UsageException">The words make no sense.</exception>
    public static CommandLine Parse(ReadOnlySpan<string> words)
    {
        var line = Read(words);
        MisplacedServer.Check(line);
        return line;
    }

    /// <summary>The same command line for another node.</summary>
    public CommandLine At(Endpoint endpoint) => this with { Endpoint = endpoint };

    private static CommandLine Read(ReadOnlySpan<string> words)
    {
        var line = new CommandLine();
        var at = 0;
        for (; at < words.Length && words[at].StartsWith('-'); at++)
            line = line.Option(words, ref at);
        if (line.Help || line.Version)
            return line;
        if (at < words.Length && ClusterArguments.Begin(words[at..]))
            return line.ParseCluster(words[(at + 1)..]).WithoutCommandOptions();
        if (at < words.Length && DataArguments.Begin(words[at..]))
            return line.ParseData(words[at], words[(at + 1)..]).WithoutCommandOptions();
        return line.ParseCommand(words[at..]);
    }

    private CommandLine WithUrl(string url) => this with { Target = Target with { Url = url } };

    private CommandLine ParseCommand(ReadOnlySpan<string> words)
    {
        if (Endpoint is not null)
            throw new UsageException(
                "--at is an option of 'kv cluster' and the other verbs; for a command, omit --at");
        var taken = words is [var first, ..] && Target.Url is null && TargetOptions.IsUrl(first) ? 1 : 0;
        var line = (taken == 1 ? WithUrl(words[0]) : this).WithTarget();
        var endpoint = line.Endpoint ?? TakeEndpoint(words, out taken);
        var command = new List<byte[]>();
        foreach (var word in words[taken..])
            command.Add(Encoding.UTF8.GetBytes(word));
        return line with { Endpoint = endpoint, Command = command };
    }

    private static Endpoint TakeEndpoint(ReadOnlySpan<string> words, out int taken)
    {
        taken = 0;
        // Keys are numbers too: "get 42" reads one. A host of such a name is written get:42.
        if (words.IsEmpty || KnownWords.IsCommand(words[0]))
            return ClusterArguments.DefaultEndpoint;
        try
        {
            // A slip in a command is likelier than a host with neither a dot nor a port, where more words follow.
            if (words is [var first, var second, ..] && first.All(char.IsAsciiLetter) && !second.All(char.IsAsciiDigit))
                throw new UsageException($"'{first}' is not a command; if it is a host, add a port");
            return Endpoint.Take(words, out taken);
        }
        catch (UsageException error)
        {
            throw new UsageException(error.Message) { Suggestion = KnownWords.VerbOrCommandLike(words[0]) };
        }
    }

    private CommandLine WithTarget() => Target.ApplyTo(this);

    private CommandLine WithNodeOfVerb()
    {
        var line = WithTarget();
        return line.At(line.Endpoint ?? ClusterArguments.DefaultEndpoint);
    }

    // To pass them over would let a backup look stronger, or a restore narrower, than it is.
    private CommandLine WithoutCommandOptions()
    {
        if (Consistency is not null && Data?.Verb is not ("import" or "export"))
            throw new UsageException("--consistency is an option of commands, not of 'kv cluster' and the other verbs");
        if (Database is not null)
            throw new UsageException("only some verbs take a database, as --db N after the verb");
        return this;
    }

    private CommandLine ParseCluster(ReadOnlySpan<string> words)
    {
        var line = this;
        var plain = new List<string>();
        var (isForced, isConfirmed) = (false, false);
        for (var at = 0; at < words.Length; at++)
        {
            if (words[at] == "--force" && words.Contains("down-unreachable"))
                isForced = true;
            else if (words[at] == "--yes" && words.Contains("remove"))
                isConfirmed = true;
            else if (words[at].StartsWith('-'))
                line = line.Option(words, ref at);
            else
                plain.Add(words[at]);
        }
        if (line.Help || line.Version)
            return line;
        var cluster = ClusterArguments.Parse(plain) with { IsForced = isForced, IsConfirmed = isConfirmed };
        return line.WithNodeOfVerb() with { Cluster = cluster };
    }

    private CommandLine ParseData(string verb, ReadOnlySpan<string> words)
    {
        var line = this;
        var plain = new List<string>();
        var flags = new HashSet<string>(StringComparer.Ordinal);
        var options = new List<(string Name, string Value)>();
        for (var at = 0; at < words.Length; at++)
        {
            if (DataArguments.IsFlag(verb, words[at]))
                flags.Add(words[at]);
            else if (DataArguments.TakeOption(verb, words, ref at) is { } option)
                options.Add(option);
            else if (words[at].StartsWith('-') && (words[at], verb) is not ("-", "import" or "export"))
                line = line.Option(words, ref at);
            else
                plain.Add(words[at]);
        }
        if (line.Help || line.Version)
            return line;
        var data = DataArguments.Create(
            verb, plain, flags, options.ToLookup(static o => o.Name, static o => o.Value, StringComparer.Ordinal));
        return line.WithNodeOfVerb() with { Data = data };
    }

    private AccessOptions? AccessOption(string option, string value, ref int at)
    {
        switch (option)
        {
            case "--tls":
                return Access with { Tls = true };
            case "--insecure":
                return Access with { IsInsecure = true };
        }
        at++;
        return option switch
        {
            "--user" => Access with { User = value },
            "--cacert" => Access with { Authorities = value },
            "--cert" => Access with { Certificate = value },
            "--key" => Access with { Key = value },
            _ => null,
        };
    }

    private static string ReadPassword(string path)
    {
        try
        {
            return UserFile.ReadPassword(path);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            // The path may be the password itself.
            var cause = Path.Exists(path) ? error.Message : "there is no such file";
            throw new UsageException($"--password-file: {cause}");
        }
    }

    // Takes the option at that place, and moves on to the last word that belongs to it.
    private CommandLine Option(ReadOnlySpan<string> words, ref int at)
    {
        var value = at + 1 < words.Length ? words[at + 1] : "";
        switch (words[at])
        {
            case "--json":
                return this with { Json = true };
            case "--help":
            case "-h" when at + 1 == words.Length:
                return this with { Help = true };
            case "-h":
                at++;
                return this with { Target = Target with { Host = TargetOptions.HostOf(value) } };
            case "--version":
                return this with { Version = true };
            case "--timeout":
                at++;
                return this with { Timeout = Seconds(value) };
            case "--at":
                at++;
                return WithNode(value);
            case "-p":
                at++;
                return this with { Target = Target with { Port = value } };
            case "-u":
                at++;
                return WithUrl(value);
            case "-n" or "--db":
                return this with { Target = Target with { Database = TargetOptions.DatabaseOf(words[at++], value) } };
            case "--consistency":
                at++;
                return this with { Consistency = LevelOf(value) };
            case var other when other.StartsWith("--consistency=", StringComparison.Ordinal):
                return this with { Consistency = LevelOf(other[14..]) };
            case var other when other.StartsWith("--timeout=", StringComparison.Ordinal):
                return this with { Timeout = Seconds(other[10..]) };
            case var other when other.StartsWith("--at=", StringComparison.Ordinal):
                return WithNode(other[5..]);
            case "--password-file":
                at++;
                return this with { Access = Access with { Password = ReadPassword(value) }, HasPasswordFile = true };
            case "-a" or "--pass":
                throw new UsageException(
                    $"give the password in --password-file FILE, or in the variable {AccessOptions.PasswordVariable}");
            case var other when AccessOption(other, value, ref at) is { } access:
                return this with { Access = access };
            case var other:
                throw new UsageException($"unknown option '{PasswordMask.Apply(NameOf(other))}'");
        }
    }

    // The value may be a password, as in -aSECRET.
    private static string NameOf(string option) => option is ['-', not '-', _, ..] ? $"{option[..2]}..."
        : option.Split('=', ' ') is [var name, _, ..] ? $"{name}=..."
        : option;

    private CommandLine WithNode(string text)
    {
        if (text.Length == 0)
            throw new UsageException("--at takes an endpoint, such as 6100 or 10.0.0.5:6100");
        return TargetOptions.IsUrl(text) ? WithUrl(text) : At(Endpoint.Take([text], out _));
    }

    private static KvConsistency LevelOf(string text) =>
        text.All(char.IsAsciiLetter) && Enum.TryParse<KvConsistency>(text, ignoreCase: true, out var level)
            ? level
            : throw new UsageException(
                $"--consistency takes default, one, leader, quorum, all or linearizable, not '{text}'");

    private static TimeSpan Seconds(string text) =>
        double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var seconds)
            && seconds is > 0 and <= 86400
            ? TimeSpan.FromSeconds(seconds)
            : throw new UsageException($"--timeout takes seconds, not '{text}'");
}
