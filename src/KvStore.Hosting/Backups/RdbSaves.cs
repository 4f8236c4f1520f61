using KvStore.Backup;
using KvStore.Backup.Redis;
using KvStore.Client;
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

    /// <summary>Room for the copy and the file. A disk that they fill also stops the log.</summary>
    private const int CopiesOfRoom = 2;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    /// <summary>A folder that hangs must not keep the node from stopping.</summary>
    private static readonly TimeSpan StopPatience = TimeSpan.FromSeconds(2);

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

    // Written by the store, and read by the loop.
    private volatile Tuple<string, long>? _replica;

    // Written by the loop.
    private volatile IReadOnlyList<Concern> _concerns = [];
    private long _triedAtMs;
    private string? _gap;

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

    public void Request()
    {
        lock (_gate)
            _state = _state with { IsRequested = true };
        _requested.Release();
    }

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
        // Where peers go on serving, no file is the last, and a pause or a long stop would only hurt.
        var isAlone = status.Members.All(static member => member.IsSelf);
        if (!(SavesAtStop ?? (isAlone && SavePoints.Trim().Length > 0)))
            return;
        using var abandon = new CancellationTokenSource();
        var saving = SaveAsync(isAutomatic: SavesAtStop is null, pausesWrites: isAlone, abandon.Token);
        await Task.WhenAny(saving, outOfTime);
        await abandon.CancelAsync();
        Inspect();
    }

    public void Dispose()
    {
        _stop.Dispose();
        _requested.Dispose();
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
                await SaveAsync(isAutomatic: !_state.IsRequested, pausesWrites: false, cancellation);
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

    private async Task SaveAsync(bool isAutomatic, bool pausesWrites, CancellationToken cancellation)
    {
        RdbState before;
        lock (_gate)
            before = _state = _state with { RunningSinceMs = NowMs };
        var (changes, failure) = (Changes, (string?)null);
        try
        {
            _folder.ThrowIfInUse();
            if (isAutomatic)
                ThrowIfNoRoom();
            if (pausesWrites)
                await PauseWritesAsync(cancellation);
            await WriteAsync(cancellation);
        }
        catch (Exception error)
        {
            // Whatever has failed, the saves must go on and report it.
            failure = cancellation.IsCancellationRequested ? "the node stopped" : error.Message.ReplaceLineEndings(" ");
        }
        _triedAtMs = NowMs;
        lock (_gate)
        {
            // A request that came meanwhile needs a later moment, so its job must not see this save end.
            if (_state.IsRequested && !before.IsRequested)
                return;
            _state = new(failure is null ? _triedAtMs : before.SavedAtMs)
            {
                Completed = before.Completed + 1,
                Failure = failure,
                LastMs = _triedAtMs - before.RunningSinceMs,
                SavedChanges = failure is null ? changes : before.SavedChanges,
            };
        }
    }

    private async Task WriteAsync(CancellationToken cancellation)
    {
        using var snapshot = await _source.ReadAsync(_folder.Rdb.Folder, cancellation);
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

    private void ThrowIfNoRoom()
    {
        if (_node.Status is { } status && status.Upkeep.FreeDiskBytes < CopiesOfRoom * status.Data.Bytes)
            throw new IOException("an automatic save needs free disk space of twice the data");
    }

    // As in Redis, no write is acknowledged after the last save. Those that wait end with their connections.
    private async Task PauseWritesAsync(CancellationToken cancellation)
    {
        await _node.DrainWorkers();
        await using var connection = await KvConnection.OpenAsync(
            new KvEndpoint("localhost", 1), new() { ConnectCallback = (_, _) => new(_node.Local!.OpenForTransfer()) },
            cancellation: cancellation);
        await connection.ExecuteAsync(["CLIENT", "PAUSE", int.MaxValue, "WRITE"], cancellation);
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
