using KvStore.Backup.Publishing;
using KvStore.Cli.Arguments;
using KvStore.Cli.Errors;
using KvStore.Cli.Printing;
using KvStore.Client;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Follow;
using KvStore.Migration.Import.Records;
using KvStore.Migration.Import.Redis;
using KvStore.Migration.Import.Writing;

namespace KvStore.Cli.Import.Follow;

/// <summary>
/// Runs <c>kv import --follow</c>. Every attempt starts from the target's <see cref="Checkpoint"/>, so a broken
/// connection and a new process resume in the same way.
/// </summary>
internal sealed class FollowCommand(CommandLine line, Terminal terminal, Endpoint source, Progress progress)
{
    /// <summary>Attempts in a row, a second apart: enough for a restart of either side.</summary>
    private const int MaxAttempts = 300;

    /// <summary>Copies without catching up. Each one makes the source fork.</summary>
    private const int MaxCopies = 3;

    private readonly FollowerFence _fence = new();
    private bool _hasStarted;
    private bool _hasFollowed;
    private int _attempts;
    private int _copies;

    /// <summary>Follows until the import is finished, and returns the exit code.</summary>
    public async Task<int> RunAsync()
    {
        while (true)
        {
            try
            {
                await AttemptAsync();
                Say("stopped following: the import was finished, or the target was flushed");
                return ExitCode.Ok;
            }
            catch (Exception error) when (IsTemporary(error) && _hasStarted && _attempts < MaxAttempts)
            {
                if (_attempts++ == 0)
                    Say($"{error.Message}; reconnecting");
                await terminal.Pause(TimeSpan.FromSeconds(1));
            }
            catch (Exception error) when (error is DamagedInputException or ReplyFormatException)
            {
                throw new FailedException($"the source's data cannot be read: {error.Message}; do not switch");
            }
            catch (FailedException error) when (_hasStarted)
            {
                throw new FailedException($"{error.Message}\nstopped following; do not switch");
            }
        }
    }

    private static bool IsTemporary(Exception error) => error is NoConnectionException
        || (error is FailedException { Refusal: { } refusal } && KeyPublisher.IsTemporary($"{refusal}"));

    private static NoConnectionException Overtaken() => new("another connection has changed the checkpoint");

    private async Task AttemptAsync()
    {
        using var connection = await NodeConnection.OpenAsync(line);
        var target = await FollowTarget.PrepareAsync(connection, line);
        await _fence.EnterAsync(target);
        var stored = await target.ReadCheckpointAsync();
        if (stored is { Phase: FollowPhase.Finishing })
            throw new FailedException("the import is being finished; if that was interrupted, run --finish again");
        if (stored is null && _hasFollowed)
            throw new FailedException("the checkpoint is gone: the import was finished, or the target was flushed");
        if (stored is null)
            await target.RequireEmptyAsync("--follow");
        if (stored is { Swaps.Length: > 0 })
            stored = await ResumeSwapsAsync(target, stored);
        using (var node = await SourceNode.OpenAsync(source, line.Timeout))
        {
            await SourceInfo.AskAsync(node);
            if (!_hasStarted && !await Comparison.MayReadAsync(node))
                Warn(Comparison.Forbidden);
            if (await DefaultsCheck.RunAsync(node, SourceNode.OfTarget(connection, line)) is { } doubt && !_hasStarted)
                Warn(doubt);
        }
        using var link = await ReplicaLink.OpenAsync(source, line.Timeout);
        var start = await link.SyncAsync(source.Access, stored);
        _hasStarted = true;
        if (start.Phase == FollowPhase.Copying)
        {
            await CopyAsync(link, target, stored, start);
            stored = start;
        }
        else
        {
            link.StartAcknowledging();
            Say($"resumed at offset {start.Offset}");
        }
        (start, _hasFollowed) = (start with { Phase = FollowPhase.Following }, true);
        if (await target.TryMoveAsync(stored!, start))
            await FollowAsync(link, target, start);
        if (await target.ReadCheckpointAsync() is { Phase: not FollowPhase.Finishing })
            throw Overtaken();
    }

    private async Task<Checkpoint> ResumeSwapsAsync(FollowTarget target, Checkpoint stored)
    {
        Say("completing a SWAPDB of the source");
        return await PendingSwaps.TryCompleteAsync(target, stored) ? stored with { Swaps = "" } : throw Overtaken();
    }

    private async Task CopyAsync(ReplicaLink link, FollowTarget target, Checkpoint? old, Checkpoint start)
    {
        // If the source has restarted empty, the target has the only copy.
        if (old is not null && old.ReplicationId != start.ReplicationId)
        {
            throw new FailedException("the source has a new replication ID, as after a restart; "
                + $"keep the target's data with --finish --force, or {FollowTarget.HowToEmpty}");
        }
        if (++_copies > MaxCopies)
        {
            throw new FailedException($"{MaxCopies} copies did not catch up; check the source's log, "
                + "its repl-backlog-size, and its client-output-buffer-limit for replicas");
        }
        Say(old is null ? "copying a snapshot"
            : old.Phase == FollowPhase.Following ? "copying again: the source's repl-backlog-size was exceeded"
            : "copying again: the last writes were applied only in part");
        await using var file = ScratchFile.Create();
        await link.DownloadAsync(file, bytes => progress.Show($"received {bytes} bytes"));
        link.StartAcknowledging();
        if (old is null)
            await target.RequireEmptyAsync("--follow");
        else if (!await target.TryMoveAsync(old, start))
            throw Overtaken();
        if (old is not null)
            await target.EmptyAsync();
        if ((await target.AskAsync("SETNX", Checkpoint.Key, $"{start}")).Integer == 0)
            throw new FailedException("another kv import --follow is copying into this target");
        await LoadAsync(file, target);
    }

    private async Task LoadAsync(Stream file, FollowTarget target)
    {
        using var snapshot = new RdbFileSource(file, HeldDeadlines.Hold);
        var report = await target.WriteAsync(
            snapshot.ReadAsync, () => progress.Show($"importing: {100 * snapshot.Position / snapshot.Total} %"));
        Say(report.ToText(isDryRun: false));
        if (report.HasLosses)
            throw new FailedException("the copy is incomplete; remove those keys from the source, or raise the limit");
    }

    // Returns when another connection has changed the checkpoint.
    private async Task FollowAsync(ReplicaLink link, FollowTarget target, Checkpoint applied)
    {
        using var node = await SourceNode.OpenAsync(source, line.Timeout);
        var (stream, lag) = (new WriteStream(applied, target.Databases, Warn), new LagReport(node, terminal, progress));
        while (true)
        {
            if (await lag.UpdateAsync(applied.Offset))
                _copies = 0;
            if (stream.Take() is { } batch)
            {
                if (!await target.TryApplyAsync(applied, batch))
                    return;
                if ((batch.Next.Inexact & ~applied.Inexact) is not InexactTypes.None and var types)
                    Say($"{InexactWrites.Describe(types)} may differ from the source's until --finish");
                (applied, _attempts) = (batch.Next, 0);
            }
            else if (await link.ReceiveAsync() is { IsEmpty: false } bytes)
            {
                stream.Append(bytes.Span);
            }
            else if (await target.ReadCheckpointAsync() != applied)
            {
                return;
            }
        }
    }

    private void Warn(string text)
    {
        progress.Clear();
        terminal.WriteError($"kv: {text}");
    }

    private void Say(string text)
    {
        progress.Clear();
        terminal.WriteLine(text);
    }
}
