using KvStore.Cli.Arguments;
using KvStore.Cli.Errors;
using KvStore.Cli.Import.Follow;
using KvStore.Client;

namespace KvStore.Cli.Export.Follow;

/// <summary>
/// Runs <c>kv export --finish</c>: checks that the cluster is quiet and the target has the same contents, stops the
/// follower, releases the deadlines, and removes the export's own keys.
/// </summary>
internal sealed class ExportFinishCommand(CommandLine line, Endpoint endpoint, FollowOutput output)
{
    /// <summary>The source must take no write for this long.</summary>
    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Finishes the export and returns the exit code.</summary>
    public async Task<int> RunAsync()
    {
        using var target = await ExportTarget.OpenAsync(endpoint, line.Timeout, ExportCheckpoint.Finishing);
        var stored = await ReadAsync(target);
        if (line.Data!.Flags.Contains("--force") || stored.Owner == ExportCheckpoint.Finishing)
            return await ForceAsync(target);
        // A node that is cut off must not vouch for its old data.
        using var source = await Servers.OpenSourceAsync(line, readLevel: "linearizable");
        var quiet = await QuietCluster.StartAsync(source);
        Follower.RequireSameCluster(stored.Generations, quiet.Position);
        await output.Terminal.Pause(QuietTime);
        await AwaitFollowerAsync(quiet, target);
        if (await CompareAsync(quiet, target, line.Data.Flags.Contains("--replace")) is (> 0 and var count, var first))
        {
            await AwaitFollowerAsync(quiet, target);
            await CompareAsync(quiet, target, replaces: false);
            output.Say($"{count} {(count == 1 ? "key" : "keys")} corrected (first: {first})");
        }
        await quiet.RequireAsync();
        await StopFollowerAsync(target);
        await ReleaseAsync(target);
        if (await quiet.TookWritesAsync())
            throw new FailedException("not safe to switch: the source took writes after the follower stopped");
        await Preflight.WarnOfIndexesAsync(source, output);
        output.Say("safe to switch: the target has the same keys and functions as the cluster");
        return ExitCode.Ok;
    }

    private static async Task<ExportCheckpoint> ReadAsync(ExportTarget target) =>
        await target.ReadCheckpointAsync()
        ?? throw new FailedException("there is nothing to finish: the target does not follow a cluster");

    private static async Task<ExportCheckpoint> StopFollowerAsync(ExportTarget target)
    {
        var stored = await ReadAsync(target);
        return !stored.IsComplete ? throw new FailedException("not safe to switch: the copy is not complete")
            : await target.TryTakeAsync(stored, stored.Generations) ? stored
            : throw new FailedException("not safe to switch: a follower has just connected; try again");
    }

    private async Task<int> ForceAsync(ExportTarget target)
    {
        var stored = await StopFollowerAsync(target);
        var stale = (await target.AskAsync("ZRANGE", ExportCheckpoint.LargeKey, 0, 0)).Items;
        var count = (await target.AskAsync("ZCARD", ExportCheckpoint.LargeKey)).Integer;
        await ReleaseAsync(target);
        output.Say("finished without checks: writes after "
            + $"{DateTimeOffset.FromUnixTimeMilliseconds(stored.CurrentAtMs):u} may be missing");
        if (stale is [var first])
            output.Warn($"large keys may be stale, missing or mixed: {count}, such as {KeyAddress.Parse(first)}");
        return ExitCode.Ok;
    }

    // Waits for as long as the follower works. With a quiet source, its work has an end.
    private async Task AwaitFollowerAsync(QuietCluster quiet, ExportTarget target)
    {
        var goalMs = await target.Node.NowMsAsync();
        var (commits, movedAtMs) = (-1L, 0L);
        while (true)
        {
            await quiet.RequireAsync();
            var stored = await ReadAsync(target);
            var large = (await target.AskAsync("ZCARD", ExportCheckpoint.LargeKey)).Integer;
            if (stored.IsComplete && stored.CurrentAtMs > goalMs && large == 0)
                return;
            if (stored.Commits != commits)
                (commits, movedAtMs) = (stored.Commits, output.ElapsedMs);
            if (output.ElapsedMs - movedAtMs > line.Timeout.TotalMilliseconds)
                throw new FailedException("not safe to switch: the target is behind; is kv export --follow running?");
            output.Progress.Show($"waiting for the follower, with {large} large keys to copy");
            await output.Terminal.Pause(PollInterval);
        }
    }

    // Returns the keys that the follower was told to copy again.
    private async Task<(long Count, KeyAddress? First)> CompareAsync(
        QuietCluster quiet, ExportTarget target, bool replaces)
    {
        var comparison = new Comparison(
            quiet, target.Node, KeyCopier.MaxValueBytes, keys => output.Progress.Show($"comparing: {keys} keys"))
        {
            IsBookkeeping = ExportCheckpoint.IsReserved,
        };
        if (await comparison.FindLibraryAsync() is { } library)
        {
            throw new FailedException($"not safe to switch: the function library '{library}' differs at the target; "
                + "restart kv export --follow to copy it again");
        }
        using var requests = await target.OpenAnotherAsync(line.Timeout);
        var (count, first) = (0L, (KeyAddress?)null);
        foreach (var database in quiet.Databases.Union(await target.Node.UsedDatabasesAsync()).Order().ToList())
        {
            await foreach (var page in comparison.FindKeysAsync(database))
            {
                var keys = page.ConvertAll(difference => new KeyAddress(database, difference.Name));
                // Only the operator knows whether another client's write may be discarded.
                if (keys is [var key, ..] && !replaces)
                {
                    throw new FailedException($"not safe to switch: the key {key} differs at the target, which may "
                        + "have another writer; add --replace to make all keys equal to the source's");
                }
                await requests.Node.AskAllAsync(
                    keys.Select(static key => (KvValue[])["ZADD", ExportCheckpoint.DueKey, 0, key.ToMember()]));
                (count, first) = (count + keys.Count, first ?? (keys.Count > 0 ? keys[0] : null));
            }
        }
        return (count, first);
    }

    // It can be repeated after a failure.
    private async Task ReleaseAsync(ExportTarget target)
    {
        const int last = ExportTarget.MaxMembersPerCommand - 1;
        try
        {
            var done = 0L;
            while ((await target.AskAsync("ZRANGE", ExportCheckpoint.DueKey, 0, last)).Items is [_, ..] members)
            {
                foreach (var keys in members.Select(KeyAddress.Parse).GroupBy(static key => key.Database))
                {
                    await target.Node.SelectAsync(keys.Key);
                    await HeldDeadlines.ReleaseKeysAsync(
                        target.Node.AskAllAsync,
                        [.. keys.Select(static key => key.Name)],
                        target.Abilities.HasFieldDeadlines);
                }
                await target.AskAsync(["ZREM", ExportCheckpoint.DueKey, .. members.Select(static m => m.Value)]);
                output.Progress.Show($"restoring expiry times: {done += members.Count} keys");
            }
            await target.AskAsync(
                "UNLINK", ExportCheckpoint.LargeKey, ExportCheckpoint.PartialKey, ExportCheckpoint.Key);
        }
        catch (NoConnectionException error)
        {
            throw new NoConnectionException($"{error.Message}; run the same command again before you switch");
        }
    }
}
