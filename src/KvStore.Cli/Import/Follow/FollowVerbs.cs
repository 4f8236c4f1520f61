using KvStore.Cli.Arguments;
using KvStore.Cli.Printing;
using KvStore.Client;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Redis;

namespace KvStore.Cli.Import.Follow;

/// <summary>Checks the command line of <c>--follow</c> and <c>--finish</c>, for imports and exports.</summary>
internal static class FollowVerbs
{
    private static readonly string[] Flags = ["--follow", "--finish", "--force"];

    public static bool AreMeant(DataArguments data) => data.Flags.Overlaps(Flags);

    /// <summary>Runs one of the import's and returns the exit code.</summary>
    public static async Task<int> RunAsync(CommandLine line, Terminal terminal)
    {
        var source = ServerOf(line, SourceUrl.PasswordVariable);
        using var progress = new Progress(terminal);
        return line.Data!.Flags.Contains("--finish")
            ? await new FinishCommand(line, terminal, source, progress).RunAsync()
            : await new FollowCommand(line, terminal, source, progress).RunAsync();
    }

    /// <summary>Checks the options, and returns the server that the URL names.</summary>
    public static Endpoint ServerOf(CommandLine line, string passwordVariable)
    {
        var data = line.Data!;
        var finishes = data.Flags.Contains("--finish");
        var verb = finishes ? "--finish" : "--follow";
        if (!finishes && data.Flags.Contains("--force"))
            throw new UsageException("--force is an option of --finish");
        var compares = finishes && !data.Flags.Contains("--force");
        string[] ofImport = data.Verb == "import" ? [DataArguments.AllowPartial] : [];
        var allowed = compares ? [.. Flags, "--replace", .. ofImport] : Flags;
        var other = data.Flags.Except(allowed, StringComparer.Ordinal).FirstOrDefault()
            ?? data.Options.FirstOrDefault()?.Key
            ?? (line.Json ? "--json" : LocalLevelOf(line));
        if (other is not null)
            throw new UsageException($"{verb}{(finishes && !compares ? " --force" : "")} does not take {other}");
        if (data.Words is not [var word])
            throw new UsageException($"{verb} takes a URL, such as redis://HOST");
        var url = SourceUrl.Parse(word, Environment.GetEnvironmentVariable(passwordVariable));
        return url.Database is null
            ? url.Endpoint
            : throw new UsageException($"{verb} covers all databases; remove /{url.Database} from the URL");
    }

    // At these levels a lagging node may answer.
    private static string? LocalLevelOf(CommandLine line) => line.Consistency switch
    {
        KvConsistency.One => "--consistency one",
        KvConsistency.Default => "--consistency default",
        _ => null,
    };
}
