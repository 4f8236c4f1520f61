using KvStore.Backup;
using KvStore.Cli.Arguments;
using KvStore.Cli.Connections;
using KvStore.Cli.Errors;
using KvStore.Cli.Groups;
using KvStore.Cli.Printing;
using KvStore.Core.Backup;

namespace KvStore.Cli.Backup;

/// <summary>
/// Runs <c>kv backup</c>: asks a node for its live entries page by page, and writes them into a file. Writes go on
/// meanwhile; each entry is as it was when its page was read.
/// </summary>
internal sealed class BackupCommand(CommandLine line, Terminal terminal)
{
    private static readonly string Format = $"{BackupFormat.Version}";

    /// <summary>Writes the backup and returns the exit code.</summary>
    public async Task<int> RunAsync()
    {
        using var connection = await NodeConnection.OpenAsync(line.Endpoint!, line.Timeout);
        var nowMs = await NodeClock.AskAsync(connection);
        using var progress = new Progress(terminal);
        if (await ClusterLayout.AskIfSeveralAsync(connection, line.Endpoint!) is not { } layout)
            return await WriteFromOneNodeAsync(connection, nowMs, progress);
        using var export = new RangeExport(line, terminal, connection, layout);
        using var file = new BackupWriter(line.Data!.Words[0], nowMs);
        await AddLibrariesAsync(connection, file);
        return Complete(file, await export.WriteAsync(file, progress), progress);
    }

    private async Task<int> WriteFromOneNodeAsync(NodeConnection connection, long nowMs, Progress progress)
    {
        // The first page before the file: a node that refuses leaves nothing behind.
        var first = await connection.SendAsync("KVDATA", "EXPORT", "0", "FORMAT", Format);
        var isOld = first.IsError && first.ToString().StartsWith("ERR wrong number", StringComparison.Ordinal);
        var page = isOld ? await AskAsync(connection, "0", isOld)
            : first.IsError ? throw new RefusedException(first)
            : ExportPage.Read(first);
        var hasPlainKeys = isOld && await HasPlainKeysAsync(connection);
        using var file = new BackupWriter(line.Data!.Words[0], nowMs);
        await AddLibrariesAsync(connection, file);
        var keys = new KeyCounter();
        while (true)
        {
            var records = hasPlainKeys ? BackupKeys.FromPlain(page.Records.Span)
                : isOld ? BackupKeys.FromHashesOnly(page.Records.Span)
                : page.Records;
            file.Write(page with { Records = records }, keys);
            progress.Show($"{keys.Count} keys");
            if (page.Next == "0")
                return Complete(file, keys.Count, progress);
            page = await AskAsync(connection, page.Next, isOld);
        }
    }

    private async Task AddLibrariesAsync(NodeConnection connection, BackupWriter file)
    {
        var list = await connection.SendAsync("FUNCTION", "LIST", "WITHCODE");
        if (!list.IsError)
        {
            foreach (var code in LibraryReplies.CodeIn(list))
                file.AddLibrary(code.Span);
        }
        else if (!list.ToString().StartsWith("ERR unknown command", StringComparison.Ordinal))
        {
            // A user or a loading node that could back up the keys before there were libraries still can.
            terminal.WriteError($"kv: warning: the backup has no function libraries: {list}");
        }
    }

    private int Complete(BackupWriter file, long keys, Progress progress)
    {
        file.Complete();
        progress.Clear();
        if (line.Json)
            terminal.WriteLine($$"""{"keys":{{keys}},"bytes":{{file.Length}}}""");
        else
            terminal.WriteLine($"{keys} {(keys == 1 ? "key" : "keys")}, {file.Length} bytes: {file.FileName}");
        return ExitCode.Ok;
    }

    // Storage keys came with hashes. A node of the release before exports keys as its clients gave them.
    private static async Task<bool> HasPlainKeysAsync(NodeConnection connection) =>
        await connection.SendAsync(["HLEN"u8.ToArray(), []]) is { IsError: true } reply
        && reply.ToString().StartsWith("ERR unknown command", StringComparison.Ordinal);

    private static async Task<ExportPage> AskAsync(NodeConnection connection, string cursor, bool isOld) =>
        ExportPage.Read(await (isOld
            ? connection.AskAsync("KVDATA", "EXPORT", cursor)
            : connection.AskAsync("KVDATA", "EXPORT", cursor, "FORMAT", Format)));
}

/// <summary>What time it is on the node, by whose clock keys expire.</summary>
internal static class NodeClock
{
    /// <summary>Unix milliseconds.</summary>
    public static async Task<long> AskAsync(NodeConnection connection)
    {
        var parts = (await connection.AskAsync("TIME")).Array(2);
        return long.TryParse(parts[0].ToString(), out var seconds) && long.TryParse(parts[1].ToString(), out var micros)
            ? (seconds * 1000) + (micros / 1000)
            : throw new NoConnectionException("invalid reply to TIME from the node");
    }
}
