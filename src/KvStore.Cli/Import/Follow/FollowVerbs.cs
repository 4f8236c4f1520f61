using KvStore.Cli.Arguments;
using KvStore.Cli.Errors;
using KvStore.Cli.Import.Redis;
using KvStore.Cli.Printing;
using KvStore.Client;

namespace KvStore.Cli.Import.Follow;

/// <summary>Checks the command line of <c>kv import --follow</c> and <c>--finish</c>.</summary>
internal static class FollowVerbs
{
    private static readonly string[] Flags = ["--follow", "--finish", "--force"];

    public static bool AreMeant(DataArguments data) => data.Flags.Overlaps(Flags);

    /// <summary>Runs one of them and returns the exit code.</summary>
    public static async Task<int> RunAsync(CommandLine line, Terminal terminal)
    {
        var data = line.Data!;
        var finishes = data.Flags.Contains("--finish");
        var verb = finishes ? "--finish" : "--follow";
        if (!finishes && data.Flags.Contains("--force"))
            throw new UsageException("--force is an option of --finish");
        var compares = finishes && !data.Flags.Contains("--force");
        var allowed = compares ? [.. Flags, "--replace"] : Flags;
        var other = data.Flags.Except(allowed, StringComparer.Ordinal).FirstOrDefault()
            ?? data.Options.FirstOrDefault()?.Key
            ?? (line.Json ? "--json" : line.Consistency == KvConsistency.One ? "--consistency one" : null);
        if (other is not null)
            throw new UsageException($"{verb}{(finishes && !compares ? " --force" : "")} does not take {other}");
        var url = SourceUrl.Parse(data.Words[0], Environment.GetEnvironmentVariable(SourceUrl.PasswordVariable));
        if (url.Database is not null)
            throw new UsageException($"{verb} covers all databases; remove /{url.Database} from the URL");
        using var progress = new Progress(terminal);
        return finishes
            ? await new FinishCommand(line, terminal, url.Endpoint, progress).RunAsync()
            : await new FollowCommand(line, terminal, url.Endpoint, progress).RunAsync();
    }
}
