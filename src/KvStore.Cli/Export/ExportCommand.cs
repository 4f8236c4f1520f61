using KvStore.Cli.Arguments;
using KvStore.Cli.Export.Follow;
using KvStore.Cli.Printing;
using KvStore.Core.Storage;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;
using KvStore.Migration.Export;
using KvStore.Migration.Import.Redis;

namespace KvStore.Cli.Export;

/// <summary>Runs <c>kv export</c>, which writes JSON Lines or RDB to a file or to standard output.</summary>
internal sealed class ExportCommand(CommandLine line, Terminal terminal)
{
    private readonly List<string> _omissions = [];

    /// <summary>Exports the keys and returns the exit code.</summary>
    public async Task<int> RunAsync()
    {
        var path = line.Data!.Words is [not "-" and var word] ? word : null;
        var only = line.Data.Number("--db");
        var rdb = RdbOptionsOf(line.Data);
        if (!line.Data.Options.Contains("--format") && Path.GetExtension(path) == ".rdb")
            terminal.WriteError("kv: writing JSON Lines; for an RDB file, add --format rdb");
        if (!line.Data.Options.Contains("--format") && Path.GetExtension(path)?.ToLowerInvariant() is ".csv" or ".tsv")
            terminal.WriteError("kv: writing JSON Lines, because kv export has no CSV format; name the file *.jsonl");
        using var connection = await NodeConnection.OpenAsync(line);
        // In cluster mode SCAN would cover one group. Other servers refuse this, and do not need it.
        if (await connection.SendAsync("KVCLUSTER", "FORWARD") is { IsError: true } refusal
            && (await connection.SendAsync("HELLO")).Find("mode")?.ToString() == "cluster")
            throw new RefusedException(refusal);
        if (only >= StorageKey.FirstDatabases && $"{await connection.SendAsync("SELECT", $"{only}")}" is
            "ERR DB index is out of range")
            throw new UsageException($"the node has no database {only}");
        using var file = path is null ? null : new ExportFile(path);
        using var cleanUp = file is null ? null : terminal.OnInterrupt(file.Discard);
        var output = file?.Stream ?? terminal.Output;
        using var lines = rdb is null ? new RecordWriter(output) : null;
        using var progress = new Progress(terminal);
        // On a terminal, the progress would mix with the data.
        Action<long> show = file is null ? static _ => { } : keys => progress.Show($"{keys} keys");
        IExport export = lines is null
            ? new RdbExport(connection, output, rdb!, show)
            : new DatabaseExport(connection, lines, () => show(lines.Keys));
        try
        {
            foreach (var database in only is { } chosen ? [chosen] : await ChooseDatabasesAsync(connection))
                await export.WriteAsync(database, line.Data.Options["--match"].LastOrDefault() ?? "*");
            await export.CompleteAsync();
        }
        catch (Exception error) when (error is RefusedException or FailedException)
        {
            // Not printed as a reply, which could end up in the data.
            throw new FailedException($"{error.Message}; {Stopped(path, export)}");
        }
        catch (NoConnectionException error)
        {
            throw new NoConnectionException($"{error.Message}; {Stopped(path, export)}");
        }
        file?.Complete();
        progress.Clear();
        if (path is not null)
            terminal.WriteLine(line.Json ? $$"""{"keys":{{export.Keys}}}""" : $"{Keys(export)} exported: {path}");
        if (export is DatabaseExport { WasRefusedDeadlines: true })
            _omissions.Add("this user may not run HPEXPIRETIME, so any deadlines of hash fields are left out");
        _omissions.AddRange(export.Omissions);
        foreach (var omission in _omissions)
            terminal.WriteError($"kv: {omission}");
        return line.Data.ExitCodeOf(isComplete: _omissions.Count == 0);
    }

    // A connection starts in database 0, so that one needs no SELECT.
    private async Task<List<int>> ChooseDatabasesAsync(NodeConnection connection)
    {
        var selected = await connection.SendAsync("SELECT", "0");
        if (SourceNode.CodeOf(selected) is not ("ERR" or "NOPERM"))
            return await connection.ListDatabasesAsync();
        var keyspace = await connection.SendAsync("INFO", "keyspace");
        if (keyspace.IsError)
        {
            terminal.WriteError("kv: exporting only database 0, because SELECT and INFO are refused");
            return [0];
        }
        _omissions.AddRange(Servers.DatabasesOf(keyspace).Where(static database => database != 0).Select(
            static database => $"database {database} was left out, because SELECT is refused; --db chooses one"));
        return [0];
    }

    private static string Keys(IExport export) => $"{export.Keys} {(export.Keys == 1 ? "key" : "keys")}";

    private static string Stopped(string? path, IExport export) =>
        $"stopped after {Keys(export)}; {(path is null ? "the output is incomplete" : "no file was written")}";

    // Null for JSON Lines.
    private static RdbOptions? RdbOptionsOf(DataArguments data)
    {
        var (format, server) = (data.Options["--format"].LastOrDefault(), data.Options["--for"].LastOrDefault());
        if (format is not (null or "jsonl" or "rdb"))
            throw new UsageException($"--format takes jsonl or rdb, not '{format}'");
        if (format != "rdb")
        {
            var flag = data.Flags.FirstOrDefault(static name => name != DataArguments.AllowPartial);
            return (server is null ? flag : "--for") is { } option
                ? throw new UsageException($"{option} needs --format rdb")
                : null;
        }
        var dialect = server switch
        {
            null or "redis-7.0" => RdbDialect.Redis70,
            "redis-7.4" => RdbDialect.Redis74,
            "redis-8.8" => RdbDialect.Redis88,
            "valkey-9" => RdbDialect.Valkey9,
            _ => throw new UsageException($"--for takes redis-7.0, redis-7.4, redis-8.8 or valkey-9, not '{server}'"),
        };
        var flags = data.Flags;
        var hasModules = flags.Contains("--with-modules");
        return new(dialect, hasModules || flags.Contains("--with-json"), !flags.Contains("--no-functions"), hasModules);
    }
}
