using KvStore.Cli.Arguments;
using KvStore.Cli.Import.Follow;
using KvStore.Cli.Printing;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Export.Follow;

/// <summary>Chooses between <c>kv export --follow</c> and <c>--finish</c>.</summary>
internal static class ExportVerbs
{
    public static bool AreMeant(DataArguments data) => FollowVerbs.AreMeant(data) || data.Flags.Contains("--replace");

    /// <summary>Runs one of them and returns the exit code.</summary>
    public static async Task<int> RunAsync(CommandLine line, Terminal terminal)
    {
        if (!FollowVerbs.AreMeant(line.Data!))
            throw new UsageException("--replace is an option of --finish");
        var target = FollowVerbs.ServerOf(line, ExportTarget.PasswordVariable);
        using var progress = new Progress(terminal);
        var output = new FollowOutput(terminal, progress);
        return line.Data!.Flags.Contains("--finish")
            ? await new ExportFinishCommand(line, target, output).RunAsync()
            : await new ExportFollowCommand(line, target, output).RunAsync();
    }
}

/// <summary>Prints lines between the updates of a progress line.</summary>
internal sealed record FollowOutput(Terminal Terminal, Progress Progress)
{
    /// <summary>A monotonic time.</summary>
    public long ElapsedMs => (long)Terminal.Time.GetElapsedTime(0).TotalMilliseconds;

    public void Say(string text)
    {
        Progress.Clear();
        Terminal.WriteLine(text);
    }

    public void Warn(string text)
    {
        Progress.Clear();
        Terminal.WriteError($"kv: {text}");
    }
}
