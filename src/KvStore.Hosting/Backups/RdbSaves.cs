using KvStore.Backup;
using KvStore.Backup.Redis;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Health;
using KvStore.Node;

namespace KvStore.Hosting.Backups;

/// <summary>Saves a node's RDB file, one at a time: on request, at the save points, and before a stop.</summary>
internal sealed class RdbSaves : IRdbSaves, IDisposable
{
    /// <summary>A replica tries again every second.</summary>
    private const long ReplicaMemoryMs = 60_000;

    /// <summary>While a cluster starts, a save would only fail for lack of peers.</summary>
    private const long PeersPatienceMs = 60_000;

    /// <summary>Room for the copy and the file.</summary>
    private const int CopiesOfRoom = 2;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    /// <summary>A folder that hangs must not keep the node from stopping.</summary>
    private static readonly TimeSpan StopPatience = TimeSpan.FromSeconds(2);

    /// <summary>For a save that nobody has asked for. Docker kills a container 10 s after SIGTERM.</summary>
    private static readonly TimeSpan LastSavePatience = TimeSpan.FromSeconds(5);

    private readonly RedisFolder _folder;
    private readonly RdbSource _source;
    private readonly NodeEndpoints _node;
    private readonly ILoggingAdapter _log;
    private readonly TimeProvider _time;
    private readonly Lock _gate = new();
    private readonly SemaphoreSlim _requested = new(0);
    private readonly CancellationTokenSource _stop = new();
    private Task _loop = Task.CompletedTask;

    // Changed under the gate, by the store and by the loop.
    private volatile RdbState _state;
    private Action? _stopNode;
    private long _failedShutdowns;

    // Written by the store, and read by the loop.
    private volatile Tuple<string, long>? _replica;

    // Written by the loop.
    private volatile IReadOnlyList<Concern> _concerns = [];
    private long _triedAtMs;
    private string? _gap;
    private string? _savedUncounted;

    public RdbSaves(RedisFolder folder, RdbSource source, NodeEndpoints node, ILoggingAdapter log, TimeProvider time)
    {
        (_folder, _source, _node, _log, _time) = (folder, source, node, log, time);
        _state = new(NowMs);
    }

    public RdbState State => _state;

    public required string SavePoints { get; set; }

    public bool? SavesAtStop { get; set; }

    public long Changes
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    public long FailedShutdowns => Volatile.Read(ref _failedShutdowns);

    public IReadOnlyList<Concern> Concerns => _concerns;

    private long NowMs => _time.GetUtcNow().ToUnixTimeMilliseconds();

    public void Start()
    {
        if (File.Exists(_folder.Rdb.FullName))
        {
            var savedAt = new DateTimeOffset(File.GetLastWriteTimeUtc(_folder.Rdb.FullName));
            _triedAtMs = savedAt.ToUnixTimeMilliseconds();
        }
        Inspect();
        _loop = RunAsync(_stop.Token);
    }

    public void Request() => Request(stopNode: null);

    public void RequestShutdown(Action stopNode) => Request(stopNode);

    public void NoteReplica(string address) => _replica = new(address[..Math.Max(address.LastIndexOf(':'), 0)], NowMs);

    /// <summary>Ends the saves. With a healthy store, it first saves once more where Redis would.</summary>
    /// <param name="isHealthy">False if the store has failed or ended.</param>
    /// <param name="outOfTime">Completes when the stop may no longer wait.</param>
    public async Task StopAsync(bool isHealthy, Task outOfTime)
    {
        await _stop.CancelAsync();
        await _loop.WaitAsync(StopPatience, _time, CancellationToken.None)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // The status lags, so a node that it shows as loading may already have taken writes.
        if (isHealthy && _node.Status is { IsLoading: true })
            await Task.WhenAny(Task.Delay(PollInterval, _time, CancellationToken.None), outOfTime);
        if (!isHealthy || _node.Status is not { IsLoading: false } status)
            return;
        // A signal has overtaken a SHUTDOWN SAVE.
        if (_stopNode is not null)
            SavesAtStop ??= true;
        // Where peers go on serving, no file is the last, and a pause or a long stop would only hurt.
        var isAlone = status.Members.All(static member => member.IsSelf);
        if (!(SavesAtStop ?? (isAlone && SavePoints.Trim().Length > 0)))
            return;
        if (isAlone)
            await _node.DrainWorkers();
        using var abandon = new CancellationTokenSource();
        var abandoned = abandon.Token;
        // On another thread, because a call that blocks on the folder cannot be cancelled.
        var saving = Task.Run(() => SaveLastAsync(isAlone, abandoned), CancellationToken.None);
        var limit = Task.Delay(SavesAtStop is null ? LastSavePatience : Timeout.InfiniteTimeSpan, _time, abandoned);
        var failure = await Task.WhenAny(saving, limit, outOfTime) == saving
            ? await saving
            : "the save did not end in time; SHUTDOWN SAVE waits for it";
        await abandon.CancelAsync();
        if (failure is null)
            return;
        _log.Error("stopping without a current {0}: {1}", _folder.Rdb.FullName, failure);
        Interlocked.Increment(ref _failedShutdowns);
    }

    public void Dispose()
    {
        _stop.Dispose();
        _requested.Dispose();
    }

    private void Request(Action? stopNode)
    {
        lock (_gate)
            (_state, _stopNode) = (_state with { IsRequested = true }, stopNode ?? _stopNode);
        _requested.Release();
    }

    private async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await _requested.WaitAsync(PollInterval, cancellation);
            if (_state.IsRequested || IsDue())
            {
                // Jobs wait for LASTSAVE to change, which counts seconds.
                if (NowMs / 1000 == _state.SavedAtMs / 1000)
                    await Task.Delay(TimeSpan.FromMilliseconds(1001 - (NowMs % 1000)), _time, cancellation);
                if (await SaveAsync(cancellation) is { } stopNode)
                {
                    // The stop adds the writes that have come meanwhile.
                    SavesAtStop = true;
                    stopNode();
                    return;
                }
            }
            cancellation.ThrowIfCancellationRequested();
            Inspect();
        }
    }

    private bool IsDue()
    {
        if (_node.Status is not { IsLoading: false, Shards: { } shards } status
            || (NowMs - status.StartedAtMs < PeersPatienceMs && BackupSource.Of(status).Doubt is not null))
            return false;
        // Before the first save, nobody knows how many changes the file lacks.
        var changes = _state.Completed == 0 ? long.MaxValue : Changes - _state.SavedChanges;
        return SaveSchedule.IsDue(SavePoints, _state, Math.Abs(NowMs - _triedAtMs), changes, !shards.HasSeveralGroups);
    }

    // Returns the stop of a SHUTDOWN SAVE that may now go on.
    private async Task<Action?> SaveAsync(CancellationToken cancellation)
    {
        RdbState before;
        lock (_gate)
            before = _state = _state with { RunningSinceMs = NowMs };
        var (changes, failure) = (Changes, (string?)null);
        try
        {
            _folder.ThrowIfInUse();
            var uncounted = await LastSave.ReadUncountedAsync(_node, cancellation);
            await WriteAsync(cancellation);
            _savedUncounted = uncounted;
        }
        catch (Exception error)
        {
            // Whatever has failed, the saves must go on and report it.
            failure = cancellation.IsCancellationRequested ? "the node stopped" : BackupException.CauseOf(error);
        }
        _triedAtMs = NowMs;
        lock (_gate)
        {
            // A request that came meanwhile needs a later moment, so its job must not see this save end.
            if (!ReferenceEquals(_state, before))
                return null;
            _state = new(failure is null ? _triedAtMs : before.SavedAtMs)
            {
                Completed = before.Completed + 1,
                Failure = failure,
                LastMs = _triedAtMs - before.RunningSinceMs,
                SavedChanges = failure is null ? changes : before.SavedChanges,
            };
            (var stopNode, _stopNode) = (_stopNode, null);
            if (stopNode is null || failure is null)
                return stopNode;
            _log.Error("SHUTDOWN SAVE has failed: {0}", failure);
            Interlocked.Increment(ref _failedShutdowns);
            return null;
        }
    }

    private async Task WriteAsync(CancellationToken cancellation)
    {
        using var snapshot = await _source.ReadAsync(_folder.Rdb.Folder, CopiesOfRoom, cancellation);
        _gap = await RdbSource.OffThePoolAsync(() =>
        {
            string? gap = null;
            _folder.Save(file => gap = _source.Write(snapshot, file, cancellation));
            return gap;
        });
        // It is still written, because it is newer than the last, and may be the only copy.
        if (snapshot.Staleness is { } doubt)
            throw new BackupException($"the file was written, but may lack writes, because {doubt}");
        _log.Info("saved {0}", _folder.Rdb.FullName);
    }

    // Returns why it has failed, if so.
    private async Task<string?> SaveLastAsync(bool isAlone, CancellationToken cancellation)
    {
        try
        {
            var changes = await LastSave.PrepareAsync(_node, pausesWrites: isAlone, cancellation);
            if (changes == 0 && _state is { Failure: null, IsRequested: false, RunningSinceMs: null }
                && _node.Status is { Shards.HasSeveralGroups: false }
                && _savedUncounted == await LastSave.ReadUncountedAsync(_node, cancellation) && _folder.Rdb.IsOwn)
                return null;
            _folder.ThrowIfInUse();
            await WriteAsync(cancellation);
            return null;
        }
        catch (Exception error)
        {
            // Whatever has failed, the stop must go on.
            return BackupException.CauseOf(error);
        }
    }

    private void Inspect()
    {
        var path = _folder.Rdb.FullName;
        var found = RdbConcerns.OfFiles(_folder, Address());
        if (_state.Failure is { } failure)
            found.Add(RdbConcerns.Failed(path, failure));
        if (_gap is { } gap)
            found.Add(RdbConcerns.Incomplete(path, gap));
        if (_replica is var (host, seenAtMs) && NowMs - seenAtMs < ReplicaMemoryMs)
            found.Add(RdbConcerns.Replica(host));
        foreach (var concern in found.Except(_concerns))
            _log.Warning("{0}", concern.Text);
        _concerns = found;
    }

    private string Address() => _node.Gateway is not { } bound ? ""
        : bound.Address.GetAddressBytes().All(static b => b == 0) ? $"localhost:{bound.Port}"
        : bound.ToString();
}
