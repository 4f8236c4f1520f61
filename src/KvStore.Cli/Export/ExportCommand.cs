using KvStore.Cli.Arguments;
using KvStore.Cli.Connections;
using KvStore.Cli.Errors;
using KvStore.Cli.Printing;

namespace KvStore.Cli.Export;

/// <summary>Runs <c>kv export</c>, which writes keys as JSON Lines to a file or to standard output.</summary>
internal sealed class ExportCommand(CommandLine line, Terminal terminal)
{
    private const int Databases = 16;

    /// <summary>Exports the keys and returns the exit code.</summary>
    public async Task<int> RunAsync()
    {
        var path = line.Data!.Words is [not "-" and var word] ? word : null;
        var only = line.Data.Number("--db");
        if (only >= Databases)
            throw new UsageException($"the node has no database {only}");
        using var connection = await NodeConnection.OpenAsync(line);
        // In cluster mode SCAN would cover one group. Other servers refuse this, and do not need it.
        if (await connection.SendAsync("KVCLUSTER", "FORWARD") is { IsError: true } refusal
            && (await connection.SendAsync("HELLO")).Find("mode")?.ToString() == "cluster")
            throw new RefusedException(refusal);
        using var file = path is null ? null : new ExportFile(path);
        using var cleanUp = file is null ? null : terminal.OnInterrupt(file.Discard);
        using var writer = new RecordWriter(file?.Stream ?? terminal.Output);
        using var progress = new Progress(terminal);
        var export = new DatabaseExport(connection, writer, () =>
        {
            // On a terminal, the progress would mix with the data.
            if (file is not null)
                progress.Show($"{writer.Keys} keys");
        });
        try
        {
            foreach (var database in only is { } chosen ? [chosen] : Enumerable.Range(0, Databases))
                await export.WriteAsync(database, line.Data.Options["--match"].LastOrDefault() ?? "*");
        }
        catch (RefusedException error)
        {
            // Not printed as a reply, which could end up in the data.
            throw new FailedException($"{error.Message}; {Stopped(path, writer)}");
        }
        catch (NoConnectionException error)
        {
            throw new NoConnectionException($"{error.Message}; {Stopped(path, writer)}");
        }
        writer.Complete();
        file?.Complete();
        progress.Clear();
        if (path is not null)
            terminal.WriteLine(line.Json ? $$"""{"keys":{{writer.Keys}}}""" : $"{Keys(writer)} exported: {path}");
        if (export.WasRefusedDeadlines)
            terminal.WriteError("kv: this user may not run HPEXPIRETIME, so any deadlines of hash fields are left out");
        foreach (var omission in export.Omissions)
            terminal.WriteError($"kv: {omission}");
        return export.Omissions.Any() ? ExitCode.ErrorReply : ExitCode.Ok;
    }

    private static string Keys(RecordWriter writer) => $"{writer.Keys} {(writer.Keys == 1 ? "key" : "keys")}";

    private static string Stopped(string? path, RecordWriter writer) =>
        $"stopped after {Keys(writer)}; {(path is null ? "the output is incomplete" : "no file was written")}";
}
