using KvStore.Backup;
using KvStore.Backup.Archive;
using KvStore.Backup.Storage;
using KvStore.Core.Log;
using KvStore.Hosting.Web.Access;
using KvStore.Node;
using KvStore.Node.Observation;

namespace KvStore.Hosting.Backups;

/// <summary>Uploads the node's files while it leads its group, and otherwise watches the archive.</summary>
internal sealed class ArchiveSchedule(
    ArchiveSettings settings, NodeEndpoints node, ILoggingAdapter log, TimeProvider time) : IAsyncDisposable
{
    /// <summary>Leaves room for one failed attempt within the 10 s that the archive may lag.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(4);

    /// <summary>An archive that hangs must not keep the node from stopping.</summary>
    private static readonly TimeSpan StopPatience = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource _stop = new();
    private Task _loop = Task.CompletedTask;
    private IObjectStore? _store;
    private ArchiveUploader? _uploader;

    // Written by the loop, and read by the store.
    private volatile Outcome _last = new(time.GetUtcNow().ToUnixTimeMilliseconds(), [], Error: "");

    private long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    public void Start()
    {
        (node.Archive, node.ArchiveLink.NextSegment) = (Figures, 0);
        _loop = RunAsync(_stop.Token);
    }

    /// <summary>Runs one round, and reports its outcome. Returns true if the next should follow at once.</summary>
    public async Task<bool> StepAsync(CancellationToken cancellation)
    {
        try
        {
            var hasMore = await WorkAsync(cancellation);
            Report(error: "");
            return hasMore;
        }
        catch (Exception error) when (!cancellation.IsCancellationRequested)
        {
            if (error is CorruptLogException damage)
                node.ArchiveLink.Report(damage);
            // Whatever has failed, the schedule must go on and report it.
            Report(error.Message.ReplaceLineEndings(" "));
            return false;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _loop.WaitAsync(StopPatience, time, CancellationToken.None)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _store?.Dispose();
        _stop.Dispose();
    }

    // The slot map's lineage is the first group's generation. Until there is a map, no other group has keys.
    private static ArchiveOwner? OwnerOf(NodeStatus status)
    {
        var (map, group) = (status.Shards!.Map, status.Shards.Group);
        var cluster = map.Lineage != 0 || map[group].Owned.IsEmpty ? map.Lineage : status.Generation;
        return cluster == 0 ? null : new(cluster, group, status.Name);
    }

    private ArchiveFigures Figures()
    {
        var (endMs, gaps, error) = _last;
        return new(Math.Max(NowMs - endMs, 0) / 1000, gaps.Count, error);
    }

    private async Task RunAsync(CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(Interval, time);
        for (var hasMore = false; hasMore || await timer.WaitForNextTickAsync(cancellation);)
            hasMore = await StepAsync(cancellation);
    }

    private async Task<bool> WorkAsync(CancellationToken cancellation)
    {
        _store ??= ObjectStore.Open(settings.Folder);
        if (node.Status is not { IsLoading: false } status || OwnerOf(status) is not { } owner)
        {
            (_uploader, _last) = (null, _last with { EndMs = NowMs });
            return false;
        }
        var folder = node.DataFolder ?? throw new BackupException("this node is not durable, so it has no log");
        if (_uploader?.Owner != owner)
            _uploader = new(_store, owner, new(folder), settings.Keep, time);
        // Its log would pass for the group's, while the majority takes writes that it lacks.
        if (status.Upkeep.Voters is { Count: > 0 } voters && voters.Live <= voters.Count / 2)
            throw new BackupException("this node hears no majority of its group, so its log may be stale");
        if (!status.Leader.IsSelf)
        {
            // A leader that is elected again continues its chain.
            if (status.Leader.Name is not null)
                await _uploader.StandByAsync(cancellation);
            return false;
        }
        var gateway = node.Local ?? throw new BackupException("this node has no gateway");
        await using var own = new StoreConnection(
            gateway.ConnectForBackup(), time, StoreConnection.MaxReplyBytes, cancellation);
        var history = new NodeHistory(status.Name, async (command, _) => (await own.SendAsync([[.. command]]))[0]);
        return await _uploader.UploadAsync(history, cancellation);
    }

    private void Report(string error)
    {
        node.ArchiveLink.NextSegment = _uploader?.NextSegment ?? 0;
        var (before, coverage) = (_last, _uploader?.Coverage);
        _last = new(coverage?.EndMs ?? before.EndMs, coverage?.Gaps ?? before.Gaps, error);
        if (error.Length > 0 && before.Error.Length == 0 && !node.IsStopping)
            log.Warning("archiving fails: {0}", error);
        else if (error.Length == 0 && before.Error.Length > 0)
            log.Info("archiving works again");
        foreach (var (fromMs, toMs) in _last.Gaps.Except(before.Gaps))
            log.Warning("the archive has a gap from {0} to {1}", Text(fromMs), Text(toMs));

        static string Text(long unixMs) => $"{DateTimeOffset.FromUnixTimeMilliseconds(unixMs):u}";
    }

    private sealed record Outcome(long EndMs, IReadOnlyList<(long FromMs, long ToMs)> Gaps, string Error);
}
