using KvStore.Backup;
using KvStore.Backup.Storage;
using KvStore.Cli.Arguments;
using KvStore.Cli.Printing;
using KvStore.Client;
using KvStore.Core.Backup;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Backup;

/// <summary>Runs <c>kv backup</c>, which writes a backup or checks one.</summary>
internal sealed class BackupCommand(CommandLine line, Terminal terminal)
{
    private readonly DataArguments _data = line.Data!;
    private bool _isPartial;

    /// <summary>Returns the exit code.</summary>
    public async Task<int> RunAsync()
    {
        using var progress = new Progress(terminal);
        try
        {
            var summary = _data.Flags.Contains("--check") ? await CheckAsync(progress) : await WriteAsync(progress);
            progress.Clear();
            terminal.WriteLine(summary);
            return _data.ExitCodeOf(isComplete: !_isPartial);
        }
        catch (BackupRefusedException error)
        {
            throw new RefusedException(error.Reply);
        }
        catch (BackupInterruptedException error)
        {
            throw new NoConnectionException($"no backup was made: {error.Message}");
        }
    }

    private async Task<string> WriteAsync(Progress progress)
    {
        using var connection = await NodeConnection.OpenAsync(line.Endpoint!, line.Timeout);
        using var cluster = new DialedCluster(line, terminal, connection);
        using var run = new BackupRun(cluster, await NodeClock.AskAsync(connection))
        {
            IncludesUsers = !_data.Flags.Contains("--data-only") || _data.Flags.Contains("--users"),
            IncludesSettings = !_data.Flags.Contains("--data-only") || _data.Flags.Contains("--settings"),
            OnOmitted = OnOmitted,
            MustBeExact = _data.Flags.Contains("--exact"),
            Report = progress.Show,
        };
        var path = ObjectStore.Combine(_data.Words[0], BackupFormat.FileName);
        await BackupFile.WriteAsync(path, run, CancellationToken.None);
        progress.Clear();
        if (run.LibraryRefusal is { } refusal)
            terminal.WriteError($"kv: the backup has no function libraries: {refusal}");
        if (run.Inexactness is { } reason)
            terminal.WriteError($"kv: the backup is not exact, and may have half a transaction: {reason}");
        _isPartial |= (run.Staleness ?? run.Inexactness) is not null || run.LibraryRefusal is not null;
        if (run.Staleness is not null)
            terminal.WriteError($"kv: the backup may be stale, and lack acknowledged writes: {run.Staleness}");
        var stale = run.Staleness is null ? "" : ",\"stale\":true";
        var exact = run.Inexactness is null ? "" : ",\"exact\":false";
        return line.Json
            ? $$"""{"keys":{{run.Keys}},"bytes":{{run.Length}}{{exact}}{{stale}}}"""
            : $"{run.Keys} {(run.Keys == 1 ? "key" : "keys")}, {run.Length} bytes: {path}";
    }

    private void OnOmitted(string what, Reply refusal)
    {
        if (_data.Flags.Contains($"--{what}"))
            throw new RefusedException(refusal);
        _isPartial = true;
        terminal.WriteError($"kv: the backup has no {what}: {refusal}");
    }

    private async Task<string> CheckAsync(Progress progress)
    {
        if (_data.Flags.FirstOrDefault(static flag => flag != "--check") is { } other)
            throw new UsageException($"backup takes --check or {other}, not both");
        using var file = await BackupReader.OpenAsync(_data.Words[0], progress.Show);
        var keys = RestorePlan.Verify(file, hasPlainKeys: null, count => progress.Show($"{count} keys")).Keys;
        var (libraries, users, settings) = (file.Libraries.Count, file.Users.Count, file.Settings.Count);
        var (deletions, pins, indexes) = (file.Deletions.Count, file.Pins.All.Count, file.Indexes.Count);
        if (line.Json)
        {
            return $$"""{"created_ms":{{file.CreatedAtMs}},"keys":{{keys}},"libraries":{{libraries}},"""
                + $"\"users\":{users},\"settings\":{settings},\"deletions\":{deletions}"
                + (indexes > 0 ? $",\"indexes\":{indexes}" : "")
                + (pins > 0 ? $",\"pins\":{pins}}}" : "}");
        }
        var createdAtMs = Math.Clamp(file.CreatedAtMs, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds());
        return $"{file.FileName} is intact. Taken {DateTimeOffset.FromUnixTimeMilliseconds(createdAtMs):u}; "
            + $"keys: {keys}, function libraries: {libraries}, users: {users}, settings: {settings}"
            + (deletions > 0 ? $", deletions: {deletions}" : "")
            + (indexes > 0 ? $", indexes and aliases: {indexes}" : "")
            + (pins > 0 ? $", pins: {pins}" : "");
    }
}
