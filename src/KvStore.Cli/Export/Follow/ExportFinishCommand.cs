using KvStore.Cli.Arguments;
using KvStore.Cli.Errors;
using KvStore.Client;
using KvStore.Core.Replication.Operations;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Follow;

namespace KvStore.Cli.Export.Follow;

/// <summary>
/// Runs <c>kv export --finish</c>: checks that the cluster is quiet, and that all its nodes and the target have the
/// same contents. It then stops the follower, releases the deadlines, and removes the export's own keys.
/// </summary>
internal sealed class ExportFinishCommand(CommandLine line, Endpoint endpoint, FollowOutput output)
{
    /// <summary>The source must take no write for this long.</summary>
    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Nodes hear of each other's progress twice a second.</summary>
    private static readonly TimeSpan SurveyInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Finishes the export and returns the exit code.</summary>
    public async Task<int> RunAsync()
    {
        using var target = await ExportTarget.OpenAsync(endpoint, line.Timeout, ExportCheckpoint.Finishing);
        var stored = await ReadAsync(target);
        if (line.Data!.Flags.Contains("--force") || stored.Owner == ExportCheckpoint.Finishing)
            return await ForceAsync(target);
        // A node that is cut off must not vouch for its old data.
        using var source = await Servers.OpenSourceAsync(line, readLevel: "linearizable");
        // First, because a read without a majority fails without naming a node.
        RequirePresence(await ReplicaSurvey.OfGroupsAsync(source, stored.Generations));
        var quiet = await QuietCluster.StartAsync(source);
        Follower.RequireSameCluster(stored.Generations, quiet.Position);
        await output.Terminal.Pause(QuietTime);
        await AwaitNodesAsync(quiet);
        await AwaitFollowerAsync(quiet, target);
        if (await CompareAsync(quiet, target, line.Data.Flags.Contains("--replace")) is (> 0 and var count, var first))
        {
            await AwaitFollowerAsync(quiet, target);
            await CompareAsync(quiet, target, replaces: false);
            output.Say($"{count} {(count == 1 ? "key" : "keys")} corrected (first: {first})");
        }
        var nodes = await AwaitNodesAsync(quiet);
        foreach (var name in nodes.WithSetAsideData)
            output.Warn($"{name} has set data aside, which the cluster and the target may lack; see kv doctor");
        // Such a node may never return, so the comparison comes first, and tells the operator what --force accepts.
        if (nodes.NamesOf(SyncState.Forgotten) is { } forgotten)
        {
            throw new FailedException($"not safe to switch: the voters have forgotten {forgotten}, which may have "
                + "writes that no other node has; the target has all else, so add --force to give up those writes");
        }
        await StopFollowerAsync(target);
        await ReleaseAsync(target);
        await RequireNoLateWriteAsync(quiet);
        await Preflight.WarnOfIndexesAsync(source, output);
        output.Say("safe to switch: the target has the same keys and functions as the cluster");
        return ExitCode.Ok;
    }

    private static async Task<ExportCheckpoint> ReadAsync(ExportTarget target) =>
        await target.ReadCheckpointAsync()
        ?? throw new FailedException("there is nothing to finish: the target does not follow a cluster");

    private static void RequirePresence(ReplicaSurvey survey)
    {
        if (survey.DescribeAbsence() is { } absence)
        {
            throw new FailedException($"not safe to switch: {absence}, and may have writes that the target lacks; "
                + "try again when all nodes are back, or add --force to give up those writes");
        }
    }

    // The checkpoint is gone by now, so the advice of the earlier checks does not apply.
    private static async Task RequireNoLateWriteAsync(QuietCluster quiet)
    {
        var survey = await ReplicaSurvey.OfAllNodesAsync(quiet.Node, quiet.Position.Generations);
        if (await quiet.TookWritesAsync())
            throw new FailedException("not safe to switch: the source took writes after the follower stopped");
        var doubtful = survey.NamesOf(SyncState.Away) ?? survey.NamesOf(SyncState.Forgotten)
            ?? survey.NamesOf(SyncState.Syncing);
        if (doubtful is not null)
        {
            throw new FailedException($"not safe to switch: {doubtful} fell out of sync after the follower stopped, "
                + "which may hide a write; switch only if the cluster refused writes meanwhile");
        }
    }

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
            + $"{DateTimeOffset.FromUnixTimeMilliseconds(stored.CurrentAtMs):u} may be missing, "
            + "and so may any that only an absent node has");
        if (stale is [var first])
            output.Warn($"large keys may be stale, missing or mixed: {count}, such as {KeyAddress.Parse(first)}");
        return ExitCode.Ok;
    }

    // Waits until every node has every write. The source is asked last, so that it shows any write that has arrived.
    private async Task<ReplicaSurvey> AwaitNodesAsync(QuietCluster quiet)
    {
        for (var beganMs = output.ElapsedMs; ; await output.Terminal.Pause(SurveyInterval))
        {
            var survey = await ReplicaSurvey.OfAllNodesAsync(quiet.Node, quiet.Position.Generations);
            RequirePresence(survey);
            await quiet.RequireAsync();
            if (survey.NamesOf(SyncState.Syncing) is not { } syncing)
                return survey;
            if (output.ElapsedMs - beganMs > line.Timeout.TotalMilliseconds)
                throw new FailedException($"not safe to switch: writes are still being exchanged with {syncing}");
            output.Progress.Show($"waiting for {syncing} to sync");
        }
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
        if (count == 0 && comparison.RoundedDocuments is > 0 and var rounded)
            output.Warn($"the target has rounded exact numbers to doubles; JSON documents affected: {rounded}");
        return (count, first);
    }

    private static async Task ReleasePageAsync(ExportTarget target, int database, KvValue[] keys)
    {
        var (node, hasFieldDeadlines) = (target.Node, target.Abilities.HasFieldDeadlines);
        var held = await HeldDeadlines.ReleaseKeysAsync(node.AskAllAsync, keys, hasFieldDeadlines);
        // A second release reads the deadlines back, and must find none to change.
        if (await HeldDeadlines.ReleaseKeysAsync(node.AskAllAsync, held, hasFieldDeadlines) is [var name, ..])
        {
            throw new FailedException("not safe to switch: the target has not kept the expiry time of "
                + $"{new KeyAddress(database, name)}; stop its other writers, and run the same command again");
        }
    }

    // It scans all keys, because the target may have lost its list of deadlines. It can be repeated after a failure.
    private async Task ReleaseAsync(ExportTarget target)
    {
        try
        {
            var done = 0L;
            foreach (var database in await target.Node.UsedDatabasesAsync())
            {
                await foreach (var keys in target.Node.ScanAsync(database))
                {
                    await ReleasePageAsync(target, database, [.. keys]);
                    output.Progress.Show($"restoring expiry times: {done += keys.Length} keys");
                }
            }
            await target.AskAsync(
                "UNLINK", ExportCheckpoint.DueKey, ExportCheckpoint.LargeKey, ExportCheckpoint.PartialKey,
                ExportCheckpoint.Key);
        }
        catch (NoConnectionException error)
        {
            throw new NoConnectionException($"{error.Message}; run the same command again before you switch");
        }
    }
}
