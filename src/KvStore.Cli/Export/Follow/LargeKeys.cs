using System.Diagnostics.CodeAnalysis;
using KvStore.Client;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Follow;
using KvStore.Migration.Import.Redis;

namespace KvStore.Cli.Export.Follow;

/// <summary>
/// Copies the keys of <see cref="ExportCheckpoint.LargeKey"/> one at a time, in pages and on connections of its own.
/// Only the follower's loop puts a finished copy in its place, so that it never replaces a newer value.
/// </summary>
internal sealed class LargeKeys(SourceNode source, ExportTarget writer, ExportTarget target, FollowOutput output)
{
    /// <summary>A key that changes while it is read can give commands that the target refuses.</summary>
    private const int MaxFailures = 3;

    /// <summary>The cost of a key is reported once, and for this many keys.</summary>
    private const int MaxReported = 20;

    private readonly HashSet<KeyAddress> _reported = [];
    private Copy? _copy;
    private long _restUntilMs;
    private int _failures;

    public long Waiting { get; private set; }

    /// <summary>The target's time since which the stalest large key lacks writes; null if none waits.</summary>
    public long? StaleSinceMs { get; private set; }

    /// <summary>Ends when <see cref="CompleteAsync()"/> has something to do; null while no copy runs.</summary>
    [SuppressMessage("Roslynator", "RCS1210", Justification = "Null says that there is nothing to wait for.")]
    public Task? Running => _copy?.Staged;

    /// <summary>Takes a key that has changed. If it is not large, the caller writes it.</summary>
    public void Notice(KeyAddress key, bool isLarge)
    {
        if (_copy is { } copy && copy.Key == key)
            (copy.IsStale, copy.IsReplaced) = (true, copy.IsReplaced || !isLarge);
    }

    /// <summary>Drops a copy from a database whose changes were not reported, since its key may be gone.</summary>
    public void Discard(int database)
    {
        if (_copy is { } copy && copy.Key.Database == database)
            copy.IsReplaced = true;
    }

    /// <summary>Completes a copy that is ready.</summary>
    public async Task CompleteAsync()
    {
        if (_copy is not { Staged.IsCompleted: true } done)
            return;
        _copy = null;
        // Resting for as long as the copy took leaves the servers half of their time.
        _restUntilMs = output.ElapsedMs + done.TookMs;
        await CompleteAsync(done);
    }

    /// <summary>Counts the keys that wait, and begins to copy the next unless a copy is running.</summary>
    /// <param name="nowMs">The target's time at the start of this round.</param>
    /// <param name="session">Covers the changes that have been reported.</param>
    public async Task BeginAsync(long nowMs, KvValue session)
    {
        Waiting = (await target.AskAsync("ZCARD", ExportCheckpoint.LargeKey)).Integer;
        StaleSinceMs = null;
        if (Waiting == 0
            || (await target.AskAsync("ZRANGE", ExportCheckpoint.LargeKey, 0, 0, "WITHSCORES")).Items
                is not [{ Items: [var member, var score] }])
            return;
        StaleSinceMs = (long)(double)score.Value;
        if (_copy is not null)
            return;
        _copy = new(KeyAddress.Parse(member), nowMs);
        _copy.Staged = StageAsync(_copy, session);
    }

    // Returns the error instead of throwing it, since a copy may be left behind when a connection breaks.
    private async Task<Exception?> StageAsync(Copy copy, KvValue session)
    {
        await output.Terminal.Pause(TimeSpan.FromMilliseconds(Math.Max(0, _restUntilMs - output.ElapsedMs)));
        var (key, beganMs) = (copy.Key, output.ElapsedMs);
        try
        {
            using var spool = new SpooledKey(key, writer.Abilities);
            await source.AskAsync("SESSION", session);
            await source.SelectAsync(key.Database);
            copy.ExpiresAtMs = (await source.AskAsync("PEXPIRETIME", key.Name)).Integer;
            var bytes = (await source.AskAsync("MEMORY", "USAGE", key.Name)).Integer;
            await new PagedKeyReader(source, spool, key.Database, key.Name.ToArray(), null, HeldDeadlines.Hold)
                .ReadAsync(bytes);
            await writer.CommitAsync([["UNLINK", ExportCheckpoint.PartialKey]]);
            foreach (var batch in spool.IsWhole ? spool.Batches() : [])
                await writer.CommitAsync(batch);
            (copy.IsWhole, copy.LastFieldDeadlineMs) = (spool.IsWhole, spool.LastFieldDeadlineMs);
            copy.UnstagedPayload = spool.UnstagedPayload;
            return null;
        }
        catch (Exception error)
            when (error is FailedException or NoConnectionException or OvertakenException or IOException)
        {
            return error;
        }
        finally
        {
            copy.TookMs = output.ElapsedMs - beganMs;
        }
    }

    private async Task CompleteAsync(Copy copy)
    {
        var (key, member) = (copy.Key, copy.Key.ToMember());
        var error = await copy.Staged;
        if (error is OvertakenException || (error is not null && Servers.IsTemporary(error)))
            throw error;
        _failures = error is null ? 0 : _failures + 1;
        if (error is not null && _failures >= MaxFailures)
            throw new FailedException($"copying the large key {key} failed: {error.Message}");
        if (error is not null || copy.IsReplaced)
        {
            await target.CommitAsync([["UNLINK", ExportCheckpoint.PartialKey]]);
            return;
        }
        if (!copy.IsWhole)
        {
            await target.CommitAsync(
                [["ZADD", ExportCheckpoint.DueKey, 0, member], ["ZREM", ExportCheckpoint.LargeKey, member]]);
            return;
        }
        await target.CommitAsync([.. copy.ToCommands()]);
        if (_reported.Count < MaxReported && _reported.Add(key))
            output.Say($"the large key {key} took {copy.TookMs / 1000.0:0.0} s, and is copied whole after each change");
    }

    private sealed class Copy(KeyAddress key, long beganAtMs)
    {
        public KeyAddress Key => key;

        // StageAsync writes these, and the loop reads them once that task has ended.
        public Task<Exception?> Staged { get; set; } = null!;

        public long ExpiresAtMs { get; set; }

        public long LastFieldDeadlineMs { get; set; }

        public bool IsWhole { get; set; }

        public byte[]? UnstagedPayload { get; set; }

        public long TookMs { get; set; }

        // Only the loop uses these.
        public bool IsStale { get; set; }

        public bool IsReplaced { get; set; }

        public IEnumerable<KvValue[]> ToCommands()
        {
            var member = key.ToMember();
            // Each field that expires would cost a whole copy, so only the last one does.
            var fieldsMs = LastFieldDeadlineMs == 0 ? long.MaxValue : HeldDeadlines.Real(LastFieldDeadlineMs);
            var dueAtMs = ExpiresAtMs == -1 ? fieldsMs : Math.Min(ExpiresAtMs, fieldsMs);
            var expires = ExpiresAtMs != -1 || LastFieldDeadlineMs != 0;
            if (expires)
                yield return ["ZADD", ExportCheckpoint.DueKey, dueAtMs, member];
            if (key.Database != 0 && UnstagedPayload is null)
                yield return ["MOVE", ExportCheckpoint.PartialKey, key.Database];
            if (key.Database != 0)
                yield return ["SELECT", key.Database];
            // RENAME would free the old value while other clients wait.
            yield return ["UNLINK", key.Name];
            yield return UnstagedPayload is { } payload
                ? ["RESTORE", key.Name, 0, payload]
                : ["RENAME", ExportCheckpoint.PartialKey, key.Name];
            if (ExpiresAtMs >= 0)
                yield return ["PEXPIREAT", key.Name, HeldDeadlines.Hold(ExpiresAtMs)];
            yield return ["SELECT", 0];
            if (!expires)
                yield return ["ZREM", ExportCheckpoint.DueKey, member];
            yield return IsStale
                ? ["ZADD", ExportCheckpoint.LargeKey, beganAtMs, member]
                : ["ZREM", ExportCheckpoint.LargeKey, member];
        }
    }
}
