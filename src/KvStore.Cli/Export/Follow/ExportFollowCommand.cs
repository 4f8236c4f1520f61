using KvStore.Cli.Arguments;
using KvStore.Cli.Errors;
using KvStore.Cli.Verbs;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Redis;

namespace KvStore.Cli.Export.Follow;

/// <summary>
/// Runs <c>kv export --follow</c>. Every attempt starts from the target's <see cref="ExportCheckpoint"/>, so a broken
/// connection and a new process resume in the same way.
/// </summary>
internal sealed class ExportFollowCommand(CommandLine line, Endpoint endpoint, FollowOutput output)
{
    /// <summary>Attempts in a row, a second apart: enough for a restart of either side.</summary>
    private const int MaxAttempts = 300;

    /// <summary>An idle export learns of new nodes about once a minute.</summary>
    private const int RoundsPerListing = 600;

    /// <summary>Once it has caught up, it gathers changes for this long, so a busy key is copied less often.</summary>
    private static readonly TimeSpan RoundPause = TimeSpan.FromMilliseconds(100);

    private readonly WatchNodes _nodes = new(line.Endpoint!, output.Terminal.ProbeTimeout);
    private readonly string _process = $"{Guid.NewGuid():N}";
    private long _connections;
    private bool _hasStarted;
    private bool _isNodeAtFault;
    private int _attempts;

    /// <summary>Follows until the export is finished, and returns the exit code.</summary>
    public async Task<int> RunAsync()
    {
        while (true)
        {
            try
            {
                await AttemptAsync();
                output.Say("stopped following: the export was finished, or the target was flushed");
                return ExitCode.Ok;
            }
            catch (Exception error) when (Servers.IsTemporary(error) && _hasStarted && _attempts < MaxAttempts)
            {
                if (_attempts++ == 0)
                    output.Say($"{error.Message}; reconnecting");
                await output.Terminal.Pause(TimeSpan.FromSeconds(1));
                if (_isNodeAtFault && await _nodes.TryMoveAsync("KVWATCH", "", "$"))
                    output.Say($"continuing at {_nodes.Current}");
            }
            catch (FailedException error) when (_hasStarted)
            {
                throw new FailedException($"{error.Message}\nstopped following; do not switch");
            }
        }
    }

    private static FailedException TakenOver() => new("another kv export has taken over this target");

    private static async Task<bool> AnswersAsync(ExportTarget target)
    {
        try
        {
            return await target.Node.TryAsync("PING") is not null;
        }
        catch (NoConnectionException)
        {
            return false;
        }
    }

    private async Task AttemptAsync()
    {
        _isNodeAtFault = false;
        // A new owner each time, since a write of an earlier connection may still be on its way.
        using var target = await ExportTarget.OpenAsync(endpoint, line.Timeout, $"{_process}-{++_connections}");
        try
        {
            using var source = await OpenSourceAsync();
            await FollowAsync(source, target, await EnterAsync(source, target));
        }
        catch (OvertakenException)
        {
            if (await target.ReadCheckpointAsync() is { Owner: not ExportCheckpoint.Finishing })
                throw TakenOver();
        }
        catch (Exception error) when (Servers.IsTemporary(error))
        {
            // Another node has to search its log, and starts an unfinished list again.
            _isNodeAtFault = await AnswersAsync(target);
            throw;
        }
    }

    // The session token of the watch makes local reads new enough.
    private Task<SourceNode> OpenSourceAsync() => Servers.OpenSourceAsync(line.At(_nodes.Current), readLevel: "one");

    private async Task<ExportCheckpoint> EnterAsync(SourceNode source, ExportTarget target)
    {
        var stored = await target.ReadCheckpointAsync();
        if (stored is { Owner: ExportCheckpoint.Finishing })
            throw new FailedException("the export is being finished; if that was interrupted, run --finish again");
        if (_hasStarted && stored is null)
            throw new FailedException("the checkpoint is gone: the export was finished, or the target was flushed");
        if (_hasStarted && !stored!.Owner.StartsWith(_process, StringComparison.Ordinal))
            throw TakenOver();
        var end = new SourcePosition(await source.EndOfLogAsync());
        if (stored is not null)
            Follower.RequireSameCluster(stored.Generations, end);
        if (!_hasStarted)
            await new Preflight(source, target, output).RunAsync(isResumed: stored is not null);
        if (!await target.TryTakeAsync(stored, end.Generations))
            throw TakenOver();
        _hasStarted = true;
        output.Say(stored is not null
            ? "resumed from the target's checkpoint"
            : "copying; a change copies its whole key again, so keys above 1 MiB follow more slowly");
        // The earlier owner may have gone on meanwhile.
        return await target.ReadCheckpointAsync() ?? throw new OvertakenException();
    }

    private async Task FollowAsync(SourceNode source, ExportTarget target, ExportCheckpoint stored)
    {
        using var reader = await OpenSourceAsync();
        using var writer = await target.OpenAnotherAsync(line.Timeout);
        var large = new LargeKeys(reader, writer, target, output);
        var follower = new Follower(source, target, large, stored, output);
        for (var rounds = 0L; ; rounds++)
        {
            if (rounds % RoundsPerListing == 0)
                await _nodes.LearnAsync(source.Connection);
            var isCaughtUp = await follower.StepAsync();
            _attempts = 0;
            if (isCaughtUp && output.Terminal.Pause(RoundPause) is var pause)
                await Task.WhenAny(pause, large.Running ?? pause);
        }
    }
}
