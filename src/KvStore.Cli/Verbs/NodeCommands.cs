using KvStore.Cli.Arguments;
using KvStore.Cli.Errors;
using KvStore.Cli.Printing;
using KvStore.Client;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Verbs;

/// <summary>Runs <c>kv actor</c>, <c>kv remote</c> and <c>kv log</c>, which are about one node.</summary>
internal sealed class NodeCommands(CommandLine line, Terminal terminal)
{
    private static readonly string[] PeerColumns =
    [
        "name", "address", "connections", "messages-in", "messages-out", "bytes-in", "bytes-out", "queued-bytes",
        "dropped", "reconnects",
    ];

    private readonly DataArguments _arguments = line.Data!;

    /// <summary>Runs the verb and returns the exit code; tail runs until the process ends.</summary>
    public Task<int> RunAsync() => (_arguments.Verb, _arguments.Words) switch
    {
        ("actor", ["hierarchy"]) => HierarchyAsync(),
        ("remote", [] or ["stats"]) => PeersAsync(),
        ("log", ["tail"]) => LogAsync(follows: true),
        ("log", ["history"]) => LogAsync(follows: false),
        ("log", ["level"]) => PrintLevelAsync(),
        ("log", ["level", var level]) => SetLevelAsync(level),
        var (verb, _) => throw new UsageException($"{verb} takes {DataArguments.Verbs[verb].Takes}"),
    };

    private static string LogLine(Reply entry) =>
        $"{DateTimeOffset.FromUnixTimeMilliseconds(entry.Number("at-ms")):yyyy-MM-dd HH:mm:ss.fff}Z "
        + $"{entry.Text("level"),-5} [{entry.Text("source")}] {entry.Text("message")}";

    private async Task<int> HierarchyAsync()
    {
        var start = _arguments.Options["--start"].Concat(_arguments.Options["-s"]).LastOrDefault("/");
        string[] depth = (_arguments.Number("--depth") ?? _arguments.Number("-d")) is { } n ? ["DEPTH", $"{n}"] : [];
        var reply = await AskAsync(["KVNODE", "ACTORS", "START", start, .. depth]);
        if (reply.Items.Count == 0)
            throw new FailedException($"there is no actor at '{start}'; a path looks like /user/node");
        if (line.Json)
            return ReplyOutput.Print(reply, line, terminal);
        foreach (var system in reply.Items.GroupBy(static actor => actor.Text("system"), StringComparer.Ordinal))
        {
            terminal.WriteLine($"{system.Key} system");
            var listed = system.Select(static actor => actor.Text("path"))
                .ToLookup(static path => string.Join('/', path.Split('/')[..^1]), StringComparer.Ordinal);
            foreach (var actor in system)
            {
                var (path, mailbox) = (actor.Text("path"), actor.Number("mailbox"));
                var hidden = actor.Number("children") - listed[path].Count();
                terminal.WriteLine(
                    $"{new string(' ', 2 * path.AsSpan().Count('/'))}{path} | {actor.Text("type")}"
                    + (mailbox > 0 ? $" | mailbox: {mailbox}" : "")
                    + (hidden > 0 ? $" | children not shown: {hidden}" : ""));
            }
        }
        return ExitCode.Ok;
    }

    private async Task<int> PeersAsync()
    {
        var reply = await AskAsync("KVNODE", "PEERS");
        if (line.Json)
            return ReplyOutput.Print(reply, line, terminal);
        var rows = reply.Items
            .Select(static peer => Array.ConvertAll(PeerColumns, c => peer.Text(c) is [_, ..] text ? text : "-"))
            .Prepend(PeerColumns).ToList();
        var widths = PeerColumns.Select((_, i) => rows.Max(row => row[i].Length)).ToList();
        foreach (var row in rows)
            terminal.WriteLine(string.Join("  ", row.Select((cell, i) => cell.PadRight(widths[i]))).TrimEnd());
        return ExitCode.Ok;
    }

    private async Task<int> LogAsync(bool follows)
    {
        // Before following too, to find out whether the node has the command.
        var reply = await AskAsync("KVNODE", "LOG", follows ? $"{long.MaxValue}" : "0");
        var tail = new EventTail(line, terminal, ["KVNODE", "LOG"], LogLine);
        tail.Print(reply.Field("events").Items);
        return follows ? await tail.RunAsync() : ExitCode.Ok;
    }

    // The verb has Akka's names for the levels, and CONFIG has those of Redis.
    private async Task<int> PrintLevelAsync()
    {
        var level = (await AskAsync("CONFIG", "GET", "loglevel")).Find("loglevel")?.ToString() switch
        {
            "debug" or "verbose" => "debug",
            "notice" => "info",
            "warning" => "warning",
            "error" => "error",
            "nothing" => "off",
            _ => throw OlderNode.Error(line),
        };
        terminal.WriteLine(line.Json ? $"\"{level}\"" : level);
        return ExitCode.Ok;
    }

    private async Task<int> SetLevelAsync(string level)
    {
        var word = level.ToLowerInvariant() switch
        {
            "debug" or "verbose" or "notice" or "warning" or "error" or "nothing" => level,
            "info" => "notice",
            "warn" => "warning",
            "off" => "nothing",
            _ => throw new UsageException($"log level takes debug, info, warning, error or off, not '{level}'"),
        };
        return ReplyOutput.Print(await AskAsync("CONFIG", "SET", "loglevel", word), line, terminal);
    }

    private async Task<Reply> AskAsync(params string[] words)
    {
        using var connection = await NodeConnection.OpenAsync(line.Endpoint!, line.Timeout);
        var reply = await connection.SendAsync(words);
        OlderNode.Check(reply, line);
        return reply.IsError ? throw new RefusedException(reply) : reply;
    }
}
