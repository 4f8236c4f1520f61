using KvStore.Client;
using KvStore.Core.Replication.Watching;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Follow;
using KvStore.Migration.Import.Redis;

namespace KvStore.Cli.Export.Follow;

/// <summary>
/// Keeps the target current while its connections last. A round takes a page of the watch for each database, and
/// copies those keys, and the keys whose deadlines have passed, as they are now.
/// </summary>
internal sealed class Follower
{
    private const string ListCursor = "0";

    /// <summary>Bounds the events in memory.</summary>
    private const int DatabasesAtOnce = 16;

    /// <summary>Lists of one database without catching up.</summary>
    private const int MaxCopies = 3;

    private readonly SourceNode _source;
    private readonly ExportTarget _target;
    private readonly LargeKeys _large;
    private readonly KeyCopier _copier;
    private readonly FollowOutput _output;
    private readonly ExportLag _lag;
    private readonly SortedDictionary<int, string> _cursors = new() { [0] = ListCursor };
    private readonly Dictionary<int, int> _copies = [];
    private string[] _generations;
    private KvValue _libraries;
    private KvValue _session;

    public Follower(
        SourceNode source, ExportTarget target, LargeKeys large, ExportCheckpoint stored, FollowOutput output)
    {
        (_source, _target, _large, _output, _generations) = (source, target, large, output, stored.Generations);
        (_copier, _lag) = (new(source, target, large), new(stored.CurrentAtMs, large, output));
        foreach (var (database, cursor) in stored.Cursors)
            _cursors[database] = cursor;
    }

    /// <summary>If a group has started again empty, the target has the only copy.</summary>
    public static void RequireSameCluster(string[] generations, SourcePosition position)
    {
        if (!position.Continues(generations))
        {
            throw new FailedException("the target has the data of another cluster, or this one has lost its own; "
                + $"keep the target's with --finish --force, or {FollowTarget.HowToEmpty}");
        }
    }

    /// <summary>Runs a round. Returns whether the target has all that the source had at its start.</summary>
    public async Task<bool> StepAsync()
    {
        var nowMs = await _target.Node.NowMsAsync();
        var end = new SourcePosition(await _source.EndOfLogAsync());
        RequireSameCluster(_generations, end);
        _generations = [.. end.Generations];
        _lag.Begin(nowMs, end);
        foreach (var database in await _source.UsedDatabasesAsync())
            _cursors.TryAdd(database, ListCursor);
        var resets = new HashSet<string>(StringComparer.Ordinal);
        foreach (var databases in _cursors.Keys.Chunk(DatabasesAtOnce).ToList())
            await FollowAsync(databases, resets);
        foreach (var code in resets)
            _output.Say($"copying again: {(code == "FLUSHED" ? "the source was flushed" : "its log lacks changes")}");
        if (resets.Count > 0)
            return false;
        // A large key that has expired during its copy is due at once, and so goes in the same round.
        await _large.CompleteAsync();
        var isDone = await CopyDueKeysAsync() & await CopyLibrariesAsync();
        await _large.BeginAsync(nowMs, _session);
        if (isDone && _lag.Reach([.. _cursors.Values.Select(static cursor => new SourcePosition(cursor))]))
            _copies.Clear();
        KvValue[] complete = _lag.IsComplete ? [ExportCheckpoint.CompleteField, 1] : [];
        await _target.CommitAsync(
        [
            [
                "HSET", ExportCheckpoint.Key, ExportCheckpoint.CurrentAtField, _lag.CurrentAtMs,
                ExportCheckpoint.SourceField, string.Join(' ', _generations), .. complete,
            ],
        ]);
        await _lag.ShowAsync(_target, FindAbsenceAsync);
        return _lag.CurrentAtMs >= nowMs;
    }

    private async Task FollowAsync(int[] databases, HashSet<string> resets)
    {
        var pages = await _source.SendAllAsync(
            databases.Select(database => (database, (KvValue[])["KVWATCH", "", _cursors[database]])));
        List<KeyAddress> keys = [];
        List<KvValue> stored = ["HSET", ExportCheckpoint.Key];
        foreach (var (database, reply) in databases.Zip(pages))
        {
            if (Servers.IsReset(reply))
            {
                resets.Add(Reset(database, SourceNode.CodeOf(reply)!));
                stored.AddRange(ExportCheckpoint.CursorField(database), ListCursor);
                continue;
            }
            var page = _source.Check(reply, "KVWATCH").Items;
            _session = page[3].Value;
            if (_cursors[database] == ListCursor)
                await RemoveDeletedAsync(database);
            keys.AddRange(page[2].Items.Select(change => new KeyAddress(database, change.Items[1].Value)));
            // This cursor repeats the page, and notices if a failover loses a write that earlier reads have seen.
            stored.AddRange(ExportCheckpoint.CursorField(database), page[4].Value);
            _cursors[database] = $"{page[0]}";
        }
        await _target.CommitAsync([[.. stored]]);
        if (keys.Count == 0)
            return;
        await _source.AskAsync("SESSION", _session);
        await _copier.CopyAsync(keys, _lag.CurrentAtMs);
        _lag.Keys += keys.Count;
    }

    private string Reset(int database, string code)
    {
        _cursors[database] = ListCursor;
        _large.Discard(database);
        _lag.Restart();
        if (code != "FLUSHED" && (_copies[database] = _copies.GetValueOrDefault(database) + 1) > MaxCopies)
        {
            throw new FailedException(
                $"{MaxCopies} copies did not catch up before the log was pruned; raise kv.history.retention");
        }
        return code;
    }

    // A list has no event for the keys that are gone. Flushing the target instead would leave no copy meanwhile.
    private async Task RemoveDeletedAsync(int database)
    {
        await _source.AskAsync("SESSION", _session);
        await foreach (var keys in _target.Node.ScanAsync(database))
        {
            await _source.SelectAsync(database);
            var absent = await Comparison.AbsentAsync(_source, keys);
            await _copier.CopyAsync(absent.Select(name => new KeyAddress(database, name)), _lag.CurrentAtMs);
            // It tells --finish that the follower is at work.
            await _target.CommitAsync([]);
        }
    }

    // Returns whether none is left.
    private async Task<bool> CopyDueKeysAsync()
    {
        // A key exists until its deadline has passed.
        var before = $"({await _source.NowMsAsync()}";
        var due = await _target.AskAsync(
            "ZRANGE", ExportCheckpoint.DueKey, "-inf", before, "BYSCORE", "LIMIT", 0, WatchedNames.MaxKeys);
        await _copier.CopyAsync(due.Items.Select(KeyAddress.Parse), _lag.CurrentAtMs);
        return due.Items.Count < WatchedNames.MaxKeys;
    }

    // Following goes on without this advice, for example if the user may not ask.
    private async Task<string?> FindAbsenceAsync()
    {
        try
        {
            return (await ReplicaSurvey.OfGroupsAsync(_source, _generations)).DescribeAbsence();
        }
        catch (FailedException)
        {
            return null;
        }
    }

    // The watch does not report them. Returns whether they are equal.
    private async Task<bool> CopyLibrariesAsync()
    {
        var dump = (await _source.AskAsync("FUNCTION", "DUMP")).Value;
        if (dump != _libraries && !await _target.TryRestoreLibrariesAsync(dump))
            return false;
        _libraries = dump;
        return true;
    }
}
