using KvStore.Backup;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Follow;
using KvStore.Migration.Import.Records;
using KvStore.Migration.Import.Redis;
using KvStore.Migration.Import.Writing;

namespace KvStore.Migration.Import.Aof;

/// <summary>
/// Imports an append-only file. Like a replication stream, it is a snapshot and the writes after it, so it needs an
/// empty target and <see cref="HeldDeadlines"/>. It is read once to check it, and again to write it.
/// </summary>
internal sealed class AofImport(ConnectOptions node, IImportObserver observer)
{
    /// <summary>Ends the message of a failure that has left the target unchanged.</summary>
    public const string NothingImported = "nothing was imported";

    /// <summary>More than any server has, so one of these is unknown.</summary>
    private const int MaxCommandNames = 2048;

    private readonly HashSet<string> _commandNames = new(StringComparer.Ordinal);
    private readonly HashSet<string> _warnings = new(StringComparer.Ordinal);
    private ImportReport _report = new();
    private DatabasePlaces _places = new();

    /// <summary>Only checks the files and the target. The report then counts nothing.</summary>
    public bool IsDryRun { get; init; }

    /// <summary>Imports the parts that a manifest lists.</summary>
    public async Task<ImportReport> RunAsync(string manifest)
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
                parts.Add((path, InputFile.Open(path)));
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

    /// <summary>Imports seekable files, which the caller closes.</summary>
    public async Task<ImportReport> RunAsync(IReadOnlyList<(string Name, Stream File)> parts)
    {
        var outcome = NothingImported;
        try
        {
            // The target's idle timeout may close this connection while the log is checked.
            using (var first = await NodeConnection.OpenAsync(node))
                await ReadAsync(parts, await FollowTarget.PrepareAsync(first, node), writes: false);
            using var connection = await NodeConnection.OpenAsync(node);
            var target = await FollowTarget.PrepareAsync(connection, node);
            await RequireCommandsAsync(target);
            await target.RequireEmptyAsync("an AOF");
            if (IsDryRun)
                return new();
            outcome = $"the target is incomplete, and its keys do not expire; {FollowTarget.HowToEmpty}";
            await WriteAsync(parts, target);
            await HeldDeadlines.ReleaseAsync(
                target, keys => observer.OnProgress($"setting expiry times: {keys} keys"));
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
        return _report;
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
        // The check has seen every SWAPDB, so each key is written at once to the database in which it ends.
        _places = _places.Inverse();
        await ReadAsync(parts, target, writes: true);
        if (!_places.AreOwn)
            throw new FailedException("the AOF has changed during the import; stop its server first");
        if ((await EvictionCounts.AskAsync(target)).Exceed(before))
            throw new FailedException("the target evicted keys, so others may be wrong; raise kv.limits.memory");
    }

    private async Task ReadAsync(IReadOnlyList<(string Name, Stream File)> parts, FollowTarget target, bool writes)
    {
        foreach (var (name, file) in parts)
        {
            var length = file.Length;
            void Show() =>
                observer.OnProgress($"{(writes ? "importing" : "checking")}: {100 * file.Position / length} %");
            try
            {
                file.Position = await ReadSnapshotAsync(file, target, writes, Show);
                var database = 0;
                foreach (var batch in ReadLog(name, file, target.Databases, isLast: file == parts[^1].File))
                {
                    var commands = _places.Renumber(database, batch.Commands);
                    if (writes)
                        await target.ReplayAsync(commands);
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
        _report = await target.WriteAsync(snapshot.ReadAsync, onProgress, isDryRun: !writes, _places);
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
        if (inexact.HasFlag(InexactTypes.Modules))
            Warn("an AOF lacks the modules' settings, such as ts-compaction-policy, so the target's apply");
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
        if (_warnings.Add(text))
            observer.OnWarning(text);
    }
}
