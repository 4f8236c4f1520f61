using KvStore.Cli.Arguments;
using KvStore.Cli.Connections;
using KvStore.Cli.Errors;
using KvStore.Cli.Import.Redis;
using KvStore.Cli.Printing;

namespace KvStore.Cli.Import.Follow;

/// <summary>
/// Runs <c>kv import --finish</c>: checks that the source is quiet and the target has all of it, stops the follower,
/// and releases the deadlines. A failed check changes nothing.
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
            await WaitAsync(target, current => TryStopAsync(target, current));
            // A pipeline may still be in flight, with deadlines that the scan would miss.
            await new FollowerFence().EnterAsync(target);
            await ReleaseAsync(target);
            terminal.WriteLine($"finished without checks: writes after offset {stored.Offset} may be missing");
            return ExitCode.Ok;
        }
        using var node = await SourceNode.OpenAsync(source, line.Timeout);
        var quiet = await CheckAsync(node, target);
        await WaitAsync(target, async now => now.Phase == FollowPhase.Following && await TryStopAsync(target, now));
        await ReleaseAsync(target);
        terminal.WriteLine((await SourceInfo.AskAsync(node)).TookWritesSince(quiet) switch
        {
            false => $"safe to switch: the target has every write of the source, up to offset {quiet.Offset}",
            null => $"finished at offset {quiet.Offset}, but a save of the source hides any later write; "
                + "switch only if it refused writes meanwhile",
            true => throw new FailedException("not safe to switch: the source took writes after the follower stopped"),
        });
        return ExitCode.Ok;
    }

    private static Task<bool> TryStopAsync(FollowTarget target, Checkpoint current) =>
        target.TryMoveAsync(current, current with { Phase = FollowPhase.Finishing });

    private static async Task<Checkpoint> ReadAsync(FollowTarget target) => await target.ReadCheckpointAsync() switch
    {
        null => throw new FailedException("there is nothing to finish: the target does not follow a source"),
        { Phase: FollowPhase.Copying } => throw new FailedException("not safe to switch: the copy is not complete"),
        var stored => stored,
    };

    private async Task<SourceInfo> CheckAsync(SourceNode node, FollowTarget target)
    {
        var before = await SourceInfo.AskAsync(node);
        if (before.ReplicationId != (await ReadAsync(target)).ReplicationId)
            throw new FailedException($"not safe to switch: the target does not follow {source}, or it restarted");
        await terminal.Pause(QuietTime);
        await WaitAsync(target, current => Task.FromResult(current.Offset >= before.Offset));
        var counts = await target.CountKeysAsync();
        var after = await SourceInfo.AskAsync(node);
        if (after.TookWritesSince(before) is not false)
            throw new FailedException("not safe to switch: the source still takes writes, or just saved; try again");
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
        return before;
    }

    // Waits for as long as the follower advances.
    private async Task WaitAsync(FollowTarget target, Func<Checkpoint, Task<bool>> isDone)
    {
        var (offset, movedAt) = (-1L, 0L);
        while (await ReadAsync(target) is var current && !await isDone(current))
        {
            if (current.Offset != offset)
                (offset, movedAt) = (current.Offset, terminal.Time.GetTimestamp());
            if (terminal.Time.GetElapsedTime(movedAt) > line.Timeout)
                throw new FailedException("not safe to switch: the target is behind; is kv import --follow running?");
            await terminal.Pause(PollInterval);
        }
    }

    private async Task ReleaseAsync(FollowTarget target)
    {
        try
        {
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
