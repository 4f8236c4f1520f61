using KvStore.Backup;
using KvStore.Backup.Storage;
using KvStore.Hosting.Web.Access;
using KvStore.Hosting.Web.Api;
using KvStore.Node;
using KvStore.Node.Observation;

namespace KvStore.Hosting.Backups;

/// <summary>Takes a node's scheduled backups. The files are its only state, so a restart keeps the rhythm.</summary>
internal sealed class BackupSchedule : IAsyncDisposable
{
    /// <summary>The node's own limits bound a page, and its longest values must fit.</summary>
    private const int MaxPageBytes = 1 << 30;

    private static readonly TimeSpan ShortestPause = TimeSpan.FromSeconds(1);

    /// <summary>The pause after a failure, and the time within which a deleted file is noticed.</summary>
    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(1);

    /// <summary>A folder that hangs must not keep the node from stopping.</summary>
    private static readonly TimeSpan StopPatience = TimeSpan.FromSeconds(2);

    private readonly BackupSettings _settings;
    private readonly NodeEndpoints _node;
    private readonly ILoggingAdapter _log;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _stop = new();
    private Task _loop = Task.CompletedTask;

    // Written by the loop, and read by the store.
    private volatile Outcome _last = new(TakenAt: null, Error: "");

    public BackupSchedule(BackupSettings settings, NodeEndpoints node, ILoggingAdapter log, TimeProvider time)
    {
        (_settings, _node, _log, _time) = (settings, node, log, time);
        ReadStatus = () => node.Status;
        node.Backups = Figures;
    }

    /// <summary>Reads the status that decides which files are written and deleted.</summary>
    public Func<NodeStatus?> ReadStatus { get; init; }

    public void Start() => _loop = RunAsync(_stop.Token);

    /// <summary>Takes a backup if one is due, and returns the time until the next.</summary>
    public async Task<TimeSpan> TakeIfDueAsync(CancellationToken cancellation)
    {
        if (ReadStatus() is not { IsLoading: false } status || _node.IsStopping)
            return ShortestPause;
        if (BackupSource.Of(status) is not { Id: { } id } source)
            return ShortestPause;
        var isListed = false;
        try
        {
            using var store = ObjectStore.Open(_settings.Folder);
            var (folder, now) = (new BackupFolder(store, status.Name, id), _time.GetUtcNow());
            var taken = await folder.ListAsync(now, cancellation);
            // A failed listing is over once one succeeds. Other errors stay until the next backup.
            _last = new(taken.Length > 0 ? taken[0] : null, _last.IsListed ? _last.Error : "");
            isListed = true;
            if (now - _last.TakenAt is { } age && age < _settings.Interval)
                return _settings.Interval - age;
            // One file beyond the limit, because this node may have the last copy of the data.
            if (source.Doubt is not null && taken.Length > _settings.Keep)
                return ShortestPause;
            await folder.DeleteUnfinishedAsync(cancellation);
            await TakeAsync(folder.PathAt(now), now, cancellation);
            _last = new(now, Error: "");
            if (source.Doubt is null && BackupSource.Of(ReadStatus()!) == source)
                await folder.PruneAsync(_settings.Keep, now, cancellation);
            else
                _log.Warning("no old backup was deleted: {0}", source.Doubt ?? "the cluster changed meanwhile");
            return TimeSpan.Zero;
        }
        catch (Exception error) when (!cancellation.IsCancellationRequested)
        {
            // Whatever has failed, the schedule must go on and report it.
            _last = _last with { Error = BackupException.CauseOf(error), IsListed = isListed };
            if (!_node.IsStopping)
                _log.Warning("the scheduled backup failed: {0}", _last.Error);
            return _settings.Interval;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _loop.WaitAsync(StopPatience, _time, CancellationToken.None)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private BackupFigures Figures()
    {
        var (takenAt, error, _) = _last;
        var ageSeconds = _time.GetUtcNow() - takenAt is { } age ? Math.Max((long)age.TotalSeconds, 0) : -1;
        var doubt = ReadStatus() is { IsLoading: false } status ? BackupSource.Of(status).Doubt : null;
        return new((long)_settings.Interval.TotalSeconds, ageSeconds, doubt ?? error);
    }

    private async Task RunAsync(CancellationToken cancellation)
    {
        for (var wait = ShortestPause; ; wait = await TakeIfDueAsync(cancellation))
        {
            var pause = new TimeSpan(Math.Clamp(wait.Ticks, ShortestPause.Ticks, LongestPause.Ticks));
            await Task.Delay(pause, _time, cancellation);
        }
    }

    private async Task TakeAsync(string path, DateTimeOffset now, CancellationToken cancellation)
    {
        var gateway = _node.Local ?? throw new BackupException("this node has no gateway");
        await using var store = new StoreConnection(gateway.ConnectForBackup(), _time, MaxPageBytes, cancellation);
        var cluster = new RelayedCluster(store, () => _node.Status!.Shards!, _time, cancellation);
        using var run = new BackupRun(cluster, now.ToUnixTimeMilliseconds())
        {
            IncludesUsers = _settings.IncludesUsers,
            IncludesSettings = _settings.IncludesSettings,
            OnOmitted = (what, refusal) => _log.Warning("the backup has no {0}: {1}", what, refusal),
            MustBeExact = true,
        };
        await BackupFile.WriteAsync(path, run, cancellation);
        _log.Info("backed up {0} keys to {1}", run.Keys, path);
        if (run.Staleness is { } doubt)
            _log.Warning("that backup may be stale: {0}", doubt);
    }

    private sealed record Outcome(DateTimeOffset? TakenAt, string Error, bool IsListed = true);
}
