using System.Text.Json;
using KvStore.Backup.Archive;
using KvStore.Backup.Undo;
using KvStore.Cli.Arguments;
using KvStore.Cli.Errors;
using KvStore.Cli.Printing;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Backup;

/// <summary>Runs <c>kv history</c>, which lists what can be restored, or verifies it.</summary>
internal sealed class HistoryCommand(CommandLine line, Terminal terminal)
{
    /// <summary>Returns the exit code.</summary>
    public async Task<int> RunAsync()
    {
        using var progress = new Progress(terminal);
        using var sources = new HistorySources();
        await sources.OpenAsync(line);
        if (line.Data!.Flags.Contains("--verify"))
            return await VerifyAsync(sources, progress);
        var outline = await HistoryOutline.ReadAsync(sources.All, progress.Show, CancellationToken.None);
        progress.Clear();
        if (line.Json)
            terminal.WriteLine(JsonSerializer.Serialize(outline, JsonSerializerOptions.Web));
        else
            Print(outline);
        return outline.Spans.Count > 0 ? ExitCode.Ok : throw new FailedException("no moment can be restored");
    }

    public static string FlushName(int? database) => database is null ? "FLUSHALL" : $"FLUSHDB of database {database}";

    private static string Quoted(string word) =>
        word.All(static c => char.IsLetterOrDigit(c) || c is '/' or '.' or ':' or '-' or '_') ? word
        : OperatingSystem.IsWindows() ? $"\"{word}\""
        : $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    private async Task<int> VerifyAsync(HistorySources sources, Progress progress)
    {
        var proof = await HistoryProof.RunAsync(sources.All, sources.Archives, progress.Show, CancellationToken.None);
        progress.Clear();
        if (line.Json)
            terminal.WriteLine(JsonSerializer.Serialize(proof, JsonSerializerOptions.Web));
        else if (proof.Latest is not null)
            terminal.WriteLine($"replayed up to {proof.Latest}: {proof.Keys} keys");
        foreach (var fault in proof.Faults)
            terminal.WriteError($"kv: {fault}");
        return proof.Faults.Count == 0 ? ExitCode.Ok : throw new FailedException("some history cannot be restored");
    }

    private void Print(HistoryOutline outline)
    {
        foreach (var warning in outline.Warnings)
            terminal.WriteError($"kv: warning: {warning}");
        foreach (var span in outline.Spans)
            terminal.WriteLine($"restorable from {span.From} to {span.To}");
        foreach (var flush in outline.Flushes)
        {
            var remedy = flush.Restorable ? $"undo it with: {Undo(flush)}" : "not restorable";
            terminal.WriteLine($"{FlushName(flush.Db)} at {flush.At}; {remedy}");
        }
    }

    private string Undo(OutlinedFlush flush)
    {
        string[] database = flush.Db is null ? [] : ["--db", $"{flush.Db}"];
        string[] at = $"{line.Endpoint}" == $"{ClusterArguments.DefaultEndpoint}" ? [] : ["--at", $"{line.Endpoint}"];
        string[] words = ["kv", "restore", .. line.Data!.Words, "--until", flush.At, .. database, .. at];
        return string.Join(' ', words.Select(Quoted));
    }
}
