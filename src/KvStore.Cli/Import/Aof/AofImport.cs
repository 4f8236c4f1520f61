using KvStore.Cli.Arguments;
using KvStore.Cli.Connections;
using KvStore.Cli.Errors;
using KvStore.Cli.Import.Follow;
using KvStore.Cli.Import.Records;
using KvStore.Cli.Import.Redis;
using KvStore.Cli.Import.Writing;
using KvStore.Cli.Printing;

namespace KvStore.Cli.Import.Aof;

/// <summary>
/// Imports an append-only file. Like a replication stream, it is a snapshot and the writes after it, so it needs an
/// empty target and <see cref="HeldDeadlines"/>. It is read once to check it, and again to write it.
/// </summary>
internal sealed class AofImport(CommandLine line, Terminal terminal, Progress progress)
{
    /// <summary>More than any server has, so one of these is unknown.</summary>
    private const int MaxCommandNames = 2048;

    private readonly HashSet<string> _commandNames = new(StringComparer.Ordinal);
    private readonly HashSet<string> _warnings = new(StringComparer.Ordinal);
    private ImportReport _report = new();

    /// <summary>Imports the parts that a manifest lists, and returns the exit code.</summary>
    public async Task<int> RunAsync(string manifest)
    {
        // All stay open, so that a rewrite cannot remove one between the passes.
        List<(string Name, Stream File)> parts = [];
        try
        {
            foreach (var name in AofManifest.Parse(UserFile.ReadLines(manifest)))
            {
                var path = Path.Combine(Path.GetDirectoryName(manifest)!, name);
                if (!File.Exists(path))
                    throw new DamagedInputException($"its part {name} is missing");
                parts.Add((path, File.OpenRead(path)));
            }
            return await RunAsync(parts);
        }
        catch (Exception error) when (error is DamagedInputException or IOException)
        {
            throw new FailedException($"nothing was imported: {manifest}, {error.Message}");
        }
        finally
        {
            parts.ForEach(static part => part.File.Dispose());
        }
    }

    /// <summary>Imports seekable files, which the caller closes, and returns the exit code.</summary>
    public async Task<int> RunAsync(IReadOnlyList<(string Name, Stream File)> parts)
    {
        var options = line.Data!.Flags.Concat(line.Data.Options.Select(static option => option.Key));
        if (options.FirstOrDefault(static name => name is not ("--dry-run" or "--format")) is { } other)
            throw new UsageException($"{other} does not apply to an AOF, which is replayed into an empty target");
        var outcome = "nothing was imported";
        try
        {
            // The target's idle timeout may close this connection while the log is checked.
            using (var first = await NodeConnection.OpenAsync(line))
                await ReadAsync(parts, await FollowTarget.PrepareAsync(first, line), writes: false);
            using var connection = await NodeConnection.OpenAsync(line);
            var target = await FollowTarget.PrepareAsync(connection, line);
            await RequireCommandsAsync(target);
            await target.RequireEmptyAsync("an AOF");
            if (line.Data.Flags.Contains("--dry-run"))
            {
                Say(line.Json ? """{"dryRun":true}""" : "the AOF is readable; only an import can count its keys");
                return ExitCode.Ok;
            }
            outcome = $"the target is incomplete, and its keys do not expire; {FollowTarget.HowToEmpty}";
            await WriteAsync(parts, target);
            await HeldDeadlines.ReleaseAsync(target, keys => progress.Show($"setting expiry times: {keys} keys"));
            outcome = "the import is complete";
            _report.Imported = (await target.CountKeysAsync()).Sum();
            _report.Libraries = (await target.AskAsync("FUNCTION", "LIST")).Items.Count;
        }
        catch (NoConnectionException error)
        {
            throw new NoConnectionException($"{error.Message}\n{outcome}");
        }
        catch (Exception error) when (error is FailedException or IOException)
        {
            throw new FailedException($"{error.Message}\n{outcome}");
        }
        Say(line.Json ? _report.ToJson(isDryRun: false) : _report.ToText(isDryRun: false));
        return ExitCode.Ok;
    }

    private async Task RequireCommandsAsync(FollowTarget target)
    {
        foreach (var name in _commandNames)
        {
            if ((await target.AskAsync("COMMAND", "INFO", name)).Items is [{ Items.Count: 0 }])
                throw new FailedException($"the AOF uses the command {name}, which the target does not have");
        }
    }

    // A later command would create an evicted key again, with only a part of its value.
    private async Task WriteAsync(IReadOnlyList<(string Name, Stream File)> parts, FollowTarget target)
    {
        var before = await EvictionCounts.AskAsync(target);
        await ReadAsync(parts, target, writes: true);
        if ((await EvictionCounts.AskAsync(target)).Exceed(before))
            throw new FailedException("the target evicted keys, so others may be wrong; raise kv.limits.memory");
    }

    private async Task ReadAsync(IReadOnlyList<(string Name, Stream File)> parts, FollowTarget target, bool writes)
    {
        foreach (var (name, file) in parts)
        {
            var length = file.Length;
            void Show() => progress.Show($"{(writes ? "importing" : "checking")}: {100 * file.Position / length} %");
            try
            {
                file.Position = await ReadSnapshotAsync(file, target, writes, Show);
                var database = 0;
                foreach (var batch in ReadLog(name, file, target.Databases, isLast: file == parts[^1].File))
                {
                    if (writes)
                        await target.ReplayAsync([["SELECT", database], .. batch.Commands, ["SELECT", 0]]);
                    else if (_commandNames.Count < MaxCommandNames)
                        _commandNames.UnionWith(batch.Commands.Select(static words => words[0].ToString()));
                    database = batch.Next.Database;
                    Show();
                }
            }
            catch (Exception error) when (error is DamagedInputException or FailedException)
            {
                throw new FailedException($"{name}, {error.Message}");
            }
        }
    }

    // Returns the offset of the commands.
    private async Task<long> ReadSnapshotAsync(Stream file, FollowTarget target, bool writes, Action onProgress)
    {
        file.Position = 0;
        if (file.ReadByte() is not ('R' or 'V'))
            return 0;
        using var snapshot = new RdbFileSource(file, HeldDeadlines.Hold) { IsPreamble = true };
        _report = await target.WriteAsync(snapshot.ReadAsync, onProgress, isDryRun: !writes);
        // Later writes may depend on a key that was skipped.
        return _report.HasLosses ? throw new FailedException(_report.ToText(isDryRun: !writes)) : snapshot.End;
    }

    private IEnumerable<WriteBatch> ReadLog(string name, Stream file, int databases, bool isLast)
    {
        var reader = new AofReader(file);
        var stream = new WriteStream(
            new(FollowPhase.Following, ReplicationId: "", Offset: 0, Database: 0), databases, Warn);
        var inexact = InexactTypes.None;
        while (stream.Take(reader.Read) is { } batch)
        {
            var kept = batch.Commands.Where(static words => words[0].ToString() is not ['F', 'T', '.', ..]).ToList();
            if (kept.Count < batch.Commands.Count)
                Warn(SkipReason.SearchIndexes);
            inexact = batch.Next.Inexact;
            yield return batch with { Commands = kept };
        }
        if (inexact != InexactTypes.None)
            Warn($"some {InexactWrites.Describe(inexact)} are computed again, and may differ from the source's");
        if (!reader.IsTorn && !stream.IsInTransaction)
            yield break;
        var torn = stream.IsInTransaction ? "a transaction" : $"the command at byte {reader.Start}";
        if (!isLast)
            throw DamagedInputException.AtByte(file.Length, $"this part ends inside {torn}, but is not the last");
        Warn($"{name} ends at byte {file.Length}, inside {torn}, which is left out");
    }

    // Both passes find the same.
    private void Warn(string text)
    {
        if (!_warnings.Add(text))
            return;
        progress.Clear();
        terminal.WriteError($"kv: {text}");
    }

    private void Say(string text)
    {
        progress.Clear();
        terminal.WriteLine(text);
    }
}
