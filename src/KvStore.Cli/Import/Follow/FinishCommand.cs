using KvStore.Cli.Arguments;
using KvStore.Cli.Errors;
using KvStore.Cli.Printing;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Follow;
using KvStore.Migration.Import.Redis;
using KvStore.Migration.Import.Writing;

namespace KvStore.Cli.Import.Follow;

/// <summary>
/// Runs <c>kv import --finish</c>: checks that the source is quiet and the target has the same contents, corrects the
/// results of <see cref="InexactWrites"/>, stops the follower, and releases the deadlines.
/// </summary>
internal sealed class FinishCommand(CommandLine line, Terminal terminal, Endpoint source, Progress progress)
{
    /// <summary>The source must take no write for this long.</summary>
    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Finishes the import and returns the exit code.</summary>
    public async Task<int> RunAsync()
    {
        using var connection = await NodeConnection.OpenAsync(line);
        var target = await FollowTarget.PrepareAsync(connection, line);
        var stored = await ReadAsync(target);
        if (line.Data!.Flags.Contains("--force") || stored.Phase == FollowPhase.Finishing)
        {
            await WaitAsync(target, now => target.TryMoveAsync(now, now with { Phase = FollowPhase.Finishing }));
            // A pipeline may still be in flight, with deadlines that the scan would miss.
            await new FollowerFence().EnterAsync(target);
            await ReleaseAsync(target);
            terminal.WriteLine($"finished without checks: writes after offset {stored.Offset} may be missing");
            WarnOf(stored.Inexact);
            return ExitCode.Ok;
        }
        using var node = await SourceNode.OpenAsync(source, line.Timeout);
        var quiet = new QuietSource(node, await SourceInfo.AskAsync(node));
        var inexact = await CheckAsync(quiet, target);
        await WaitAsync(target, async now => now.IsExact
            && await target.TryMoveAsync(now, now with { Phase = FollowPhase.Finishing, Inexact = inexact }));
        await ReleaseAsync(target);
        if (await quiet.TookWritesAsync())
            throw new FailedException("not safe to switch: the source took writes after the follower stopped");
        // Inexact writes of other types still give a result that their command allows.
        var verdict = inexact.HasFlag(InexactTypes.Documents)
            ? $"finished at offset {quiet.First.Offset}, but contents were not compared"
            : $"safe to switch: the target has every write of the source, up to offset {quiet.First.Offset}";
        terminal.WriteLine(quiet.IsCertain
            ? verdict
            : $"finished at offset {quiet.First.Offset}, but a save of the source hides any later write; "
                + "switch only if it refused writes meanwhile");
        WarnOf(inexact);
        return line.Data.ExitCodeOf(isComplete: quiet.IsCertain);
    }

    private static async Task<Checkpoint> ReadAsync(FollowTarget target) => await target.ReadCheckpointAsync() switch
    {
        null => throw new FailedException("there is nothing to finish: the target does not follow a source"),
        { Phase: FollowPhase.Copying } => throw new FailedException("not safe to switch: the copy is not complete"),
        var stored => stored,
    };

    private static void CompareCounts(SourceInfo before, long[] counts, SourceInfo after)
    {
        for (var database = 0; database < counts.Length; database++)
        {
            // Keys go on expiring at the source. The checkpoint is not one of its keys.
            var keys = counts[database] - (database == 0 ? 1 : 0);
            if (keys > before.KeysIn(database) || keys < after.KeysIn(database))
            {
                throw new FailedException($"not safe to switch: database {database} has {after.KeysIn(database)} keys "
                    + $"at the source and {keys} at the target, which has evicted keys or has another writer");
            }
        }
    }

    // Returns the types that may still differ.
    private async Task<InexactTypes> CheckAsync(QuietSource quiet, FollowTarget target)
    {
        if (quiet.First.ReplicationId != (await ReadAsync(target)).ReplicationId)
            throw new FailedException($"not safe to switch: the target does not follow {source}, or it restarted");
        await terminal.Pause(QuietTime);
        await WaitAsync(target, current => Task.FromResult(current.IsExact && current.Offset >= quiet.First.Offset));
        var counts = await target.CountKeysAsync();
        if (await quiet.TookWritesAsync() || !quiet.IsCertain)
            throw new FailedException("not safe to switch: the source still takes writes, or just saved; try again");
        var inexact = (await ReadAsync(target)).Inexact;
        if (await Comparison.MayReadAsync(quiet.Node))
        {
            var used = Enumerable.Range(0, counts.Length).Where(i => counts[i] + quiet.First.KeysIn(i) > 0);
            // The two sides may dump equal values of a module differently, so those are copied again.
            await CompareAsync(quiet, target, used, inexact | InexactTypes.Modules);
            return InexactTypes.None;
        }
        if (!line.Data!.Flags.Contains(DataArguments.AllowPartial))
            throw new FailedException($"{Comparison.Forbidden}, or add {DataArguments.AllowPartial} to count the keys");
        terminal.WriteError($"kv: {Comparison.Forbidden}");
        CompareCounts(quiet.First, counts, quiet.Latest);
        return inexact;
    }

    private async Task CompareAsync(
        QuietSource quiet, FollowTarget target, IEnumerable<int> databases, InexactTypes inexact)
    {
        var copy = SourceNode.OfTarget(target.Connection, line);
        var comparison = new Comparison(
            quiet, copy, target.Limits.MaxValueBytes, keys => progress.Show($"comparing: {keys} keys"));
        if (await comparison.FindLibraryAsync() is { } library)
            throw new FailedException($"not safe to switch: the function library '{library}' differs at the target");
        using var corrections = new Corrections();
        foreach (var database in databases)
        {
            await foreach (var page in comparison.FindKeysAsync(database))
            {
                // Only the operator knows whether another client's write may be discarded.
                if (!line.Data!.Flags.Contains("--replace")
                    && page.Find(key => !key.MayBeEvicted && (key.Types & inexact) == InexactTypes.None) is { } other)
                {
                    throw new FailedException($"not safe to switch: the key {ImportReport.Show(other.Name)} of "
                        + $"database {database} differs at the target, which has evicted keys or has another writer; "
                        + "add --replace to make all keys equal to the source's");
                }
                corrections.Add(database, page);
            }
        }
        await copy.SelectAsync(0);
        await corrections.ApplyAsync(quiet, target);
        progress.Clear();
        if (corrections.Count is > 0 and var count)
            terminal.WriteLine($"{count} {(count == 1 ? "key" : "keys")} corrected (first: {corrections.First})");
    }

    private void WarnOf(InexactTypes inexact)
    {
        if (inexact != InexactTypes.None)
            terminal.WriteError($"kv: {InexactWrites.Describe(inexact)} may differ from the source's");
    }

    // Waits for as long as the follower advances.
    private async Task WaitAsync(FollowTarget target, Func<Checkpoint, Task<bool>> isDone)
    {
        var (position, movedAt) = ((-1L, ""), 0L);
        while (await ReadAsync(target) is var current && !await isDone(current))
        {
            if ((current.Offset, current.Swaps) != position)
                (position, movedAt) = ((current.Offset, current.Swaps), terminal.Time.GetTimestamp());
            if (terminal.Time.GetElapsedTime(movedAt) > line.Timeout)
                throw new FailedException("not safe to switch: the target is behind; is kv import --follow running?");
            await terminal.Pause(PollInterval);
        }
    }

    private async Task ReleaseAsync(FollowTarget target)
    {
        try
        {
            // With --force, the follower may have stopped in the middle of a SWAPDB.
            if (!await PendingSwaps.TryCompleteAsync(target, await ReadAsync(target)))
                throw new FailedException("another kv import --finish is running");
            await HeldDeadlines.ReleaseAsync(target, keys => progress.Show($"restoring expiry times: {keys} keys"));
            await target.AskAsync("DEL", Checkpoint.Key);
        }
        catch (NoConnectionException error)
        {
            throw new NoConnectionException($"{error.Message}; run the same command again before you switch");
        }
        progress.Clear();
    }
}
