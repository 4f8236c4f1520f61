using KvStore.Core;
using KvStore.Core.Log.Reading;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Membership;

namespace KvStore.Node.Reporting;

/// <summary>What the store says to its operator, in one place so that it reads as one voice.</summary>
internal sealed class OperatorLog(ILoggingAdapter log, Replica replica, TimeProvider time)
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(1);

    /// <summary>
    /// A machine is rebooted, and a node upgraded, in less; one that is away for longer may need an operator
    /// who decides.
    /// </summary>
    private static readonly TimeSpan LongAway = TimeSpan.FromMinutes(10);

    /// <summary>So much of what a client says its name is, is enough to know it by.</summary>
    private const int MaxNameLength = 64;

    /// <summary>Often enough for an operator to see it in the log, and seldom enough not to bury the rest.</summary>
    private static readonly TimeSpan AwayInterval = TimeSpan.FromHours(1);

    // When a replica, by its store, was last said to be away for long; within the interval, so it is bounded by the
    // registry.
    private readonly Dictionary<ReplicaId, long> _saidAway = [];

    private readonly DatabaseLog _database = new(log, replica);
    private readonly ProtocolLog _protocol = new(log, replica);
    private readonly ClockLog _clock = new(log, replica);
    private readonly CapacityLog _capacity = new(log, replica);
    private readonly DiskLog _disk = new(log, replica);
    private readonly ColdLog _cold = new(log, replica);
    private readonly HealthLog _health = new(log, replica);
    private readonly LeaderLog _leader = new(log, replica);
    private readonly RebalanceLog _rebalance = new(log, replica);

    private long _progressAt = time.GetTimestamp();
    private bool _wasBlocked;
    private bool _wasReady;
    private long _rebuilds;
    private long _lost;
    private long _truncated;
    private bool _wasTransferring;
    private long _diverged;
    private long _mismatches;
    private long _repaired;
    private long _shared;
    private bool _isShared;
    private long _startedMs = replica.ElapsedMs;
    private long _awayDueMs;
    private long _failedLoginAt;
    private int _failedLogins;

    /// <summary>
    /// How long this node loaded before it served, its own data folder or a peer's data; −1 while it does.
    /// </summary>
    public long LoadingMs { get; private set; } = -1;

    public SetAsideLog SetAside { get; } = new(log, replica);

    public RepairLog Repair { get; } = new(log);

    /// <summary>Reports a problem with the saved vector graphs. Any thread may call it.</summary>
    public void Graphs(string problem) => log.Warning("{0}", problem);

    public void Up(Member member) => log.Info("member up: {0}", member.Address);

    public void Removed(Member member) => log.Info("member removed: {0}", member.Address);

    public void Unreachable(Member member) =>
        log.Warning("member unreachable: {0}; the other nodes keep serving", member.Address);

    public void Reachable(Member member) => log.Info("member reachable again: {0}", member.Address);

    // Without the exception's message, which may quote a client's data (as those of Parse and of dictionaries do).
    public void ExecutorFailed(string command, Exception error) => log.Error(
        "executing {0} failed; the client received an error: {1}", command, $"{error.GetType()} {error.StackTrace}");

    public void Administered(string address, string user, string command) =>
        log.Info("client {0} ran {1}", $"{address} (user '{Printable(user)}')", Printable(command, command.Length));

    public void UsersNotLoaded(string file, string why) => log.Warning("{0} was not loaded: {1}", file, why);

    public void UsersApplied(string file) => log.Info("{0} has changed, and now applies on all nodes", file);

    public void UsersDiffer(string file, IEnumerable<string> names) => log.Warning(
        "the database keeps its own users, and these differ in {0}: {1}. Run ACL LOAD to replace them",
        file,
        Printable(string.Join(", ", names)));

    public void DirectiveIgnored(string name) =>
        log.Warning("CONFIG SET {0} has no effect here, because it only tunes Redis", name);

    public void Overridden(string setting, string value) => log.Info(
        "{0} is '{1}' for the whole cluster, set by CONFIG SET; 'CONFIG UNSET {0}' restores each node's own value",
        setting,
        value);

    public void SubscriberCutOff(string address, long bytes) => log.Warning(
        "disconnected subscriber {0}: {1} bytes of pending messages exceed kv.limits.subscriber",
        address,
        bytes);

    public void MessagesMissed(int subscribers, string node) =>
        log.Warning("disconnected {0} subscribers: they may have missed messages from {1}", subscribers, node);

    public void Unreadable(Address sender, string why) => log.Warning("dropped a message from {0}: {1}", sender, why);

    /// <summary>Says who was not let in: the last one of each second, and how many there were.</summary>
    public void LoginFailed(string address, string user)
    {
        _failedLogins++;
        if (_failedLoginAt != 0 && time.GetElapsedTime(_failedLoginAt) < ProgressInterval)
            return;
        _failedLoginAt = time.GetTimestamp();
        log.Warning(
            "login failed: {0} as user '{1}', {2} since the last such line", address, Printable(user), _failedLogins);
        _failedLogins = 0;
    }

    /// <summary>
    /// What a script says with <c>redis.log</c>, at one of Redis's levels. Two of them are below what Redis logs by
    /// default, and are debug lines.
    /// </summary>
    public void Script(int level, string text)
    {
        if (level >= 3)
            log.Warning("script: {0}", Printable(text, text.Length));
        else if (level == 2)
            log.Info("script: {0}", Printable(text, text.Length));
        else if (log.IsDebugEnabled)
            log.Debug("script: {0}", Printable(text, text.Length));
    }

    /// <summary>Called as often as the recovery likes; says something once a second.</summary>
    public void Recovering(long bytesDone, long bytesTotal)
    {
        if (time.GetElapsedTime(_progressAt) < ProgressInterval)
            return;
        _progressAt = time.GetTimestamp();
        log.Info("recovering: {0} % of {1} MB", bytesDone * 100 / Math.Max(bytesTotal, 1), bytesTotal >> 20);
    }

    public void Recovered(RecoveryReport report, TimeSpan took, string folder, bool wasUsed = false)
    {
        foreach (var cut in report.Cuts)
            log.Warning("log truncated: {0}", cut);
        if (report is { IsEndInDoubt: true, AcceptedDamage: false })
            log.Warning("the log ends within its last sync: the power failed during it, or the file is damaged");
        if (replica.Status.Counters.ImpossibleClocks > 0)
            log.Warning(
                "repaired: ignored {0} invalid timestamps in the data, originally received from a peer",
                replica.Status.Counters.ImpossibleClocks);
        if (report.WasEmpty)
        {
            if (wasUsed)
                log.Warning(
                    "recovered: nothing, {0} has an identity but no log; if this node has served, its data is lost",
                    folder);
            else
                log.Info("recovered: nothing, {0} is new", folder);
            return;
        }
        // More arguments than Akka.NET's overloads of their own have go in an array.
        log.Info(
            "recovered from {0}: snapshot {1}, {2} segments, {3} entries and {4} mutations, {5} bytes in {6} ms, highest version {7}, {8}",
            [
                folder,
                report.Snapshot ?? "none",
                report.Segments,
                report.Entries,
                report.Mutations,
                report.Bytes,
                (long)took.TotalMilliseconds,
                replica.Status.ClockReading,
                report.StoppedCleanly ? "last shutdown was clean" : "last shutdown was not clean",
            ]);
    }

    public void SnapshotPublished(long bytes, TimeSpan took) =>
        log.Info(
            "snapshot published: {0} bytes in {1} ms; it replaces the older log segments",
            bytes,
            (long)took.TotalMilliseconds);

    public void SnapshotFailed(string why) =>
        log.Error("the snapshot failed: {0}; the log cannot be compacted until a snapshot succeeds", why);

    public void FileDamaged(string damage) => log.Error(
        "a data file is damaged ({0}): writing a new snapshot; do not stop this node until then", damage);

    public void FileReplaced() => log.Warning("a new snapshot has replaced the damaged file; check the disk");

    public void HistoryShortened(string text) => log.Warning("{0}", text);

    /// <summary>Says so when the log can't be written, and when it can again.</summary>
    public void Blocked(string? refusal)
    {
        if (refusal is not null && !_wasBlocked)
            log.Error("{0}", refusal);
        else if (refusal is null && _wasBlocked)
            log.Info("the log can be written again");
        _wasBlocked = refusal is not null;
    }

    /// <summary>Says what has changed since it last looked.</summary>
    public void Observe()
    {
        if (replica.Status.IsTransferring && !_wasTransferring)
        {
            _startedMs = replica.ElapsedMs;
            log.Info(
                replica.Ready
                    ? "catching up: receiving missed writes from a peer"
                    : "loading: receiving the data set from a peer");
        }
        _wasTransferring = replica.Status.IsTransferring;
        if (replica.Ready && !_wasReady)
        {
            LoadingMs = replica.ElapsedMs - _startedMs;
            log.Info("ready: serving {0} keys after {1} ms of loading", replica.Data.KeyCount, LoadingMs);
        }
        if (replica.Status.Counters.Rebuilds > _rebuilds)
        {
            log.Warning(
                "discarding local data and {0}, because {1}; {2} of its writes had reached no peer; {3}",
                replica.Persistence.Rollback.IsRunning ? "restoring the data from before the load" : "loading a peer's",
                replica.Administration.RebuildReason ?? "it was forgotten",
                replica.Status.Counters.Lost - _lost,
                FateOfData());
            (_rebuilds, _lost) = (replica.Status.Counters.Rebuilds, replica.Status.Counters.Lost);
        }
        if (replica.Status.Counters.Truncated > _truncated)
        {
            log.Warning(
                "dropping the last {0} mutations of a lost leader, which its successor lacks; a peer repairs their keys",
                replica.Status.Counters.Truncated - _truncated);
            (_truncated, _lost) = (replica.Status.Counters.Truncated, replica.Status.Counters.Lost);
        }
        _wasReady = replica.Ready;
        if (replica.Status.Counters.Diverged > _diverged)
        {
            _diverged = replica.Status.Counters.Diverged;
            log.Error(
                "{0} entries had the same version but different contents; this is a bug, please report it",
                _diverged);
        }
        if (replica.Status.Counters.DigestMismatches > _mismatches)
        {
            _mismatches = replica.Status.Counters.DigestMismatches;
            log.Error(
                "memory corruption detected in {0} slots, most recently slot {1}: check this machine's memory",
                _mismatches,
                replica.Status.LastMismatchedSlot);
        }
        SuspectSlots(replica);
        AwayForLong();
        _capacity.Observe();
        _database.Observe();
        _protocol.Observe();
        _clock.Observe();
        _disk.Observe();
        _cold.Observe();
        _health.Observe();
        _leader.Observe();
        _rebalance.Observe();
    }

    // A client chooses it, and must not write lines of its own into the log.
    private static string Printable(string name, int maxLength = MaxNameLength) => string.Concat(
        name.Take(maxLength).Select(static c => char.IsControl(c) ? '?' : c));

    private string FateOfData() => (replica.Returns.KnowsUnreplicated, replica.Persistence.IsDurable) switch
    {
        (true, _) => "writes that only it has, if any, are kept, and then merged or set aside",
        _ when replica.Persistence.NeedsDonor => "its damaged files are kept",
        (false, true) => "its keys, if it has any, are set aside in a backup first",
        (false, false) => "with kv.durability = off nothing is set aside",
    };

    private void AwayForLong()
    {
        if (replica.ElapsedMs < _awayDueMs)
            return;
        _awayDueMs = replica.ElapsedMs + (long)ProgressInterval.TotalMilliseconds;
        foreach (var away in replica.Status.AwaitedForCollection)
        {
            if (away.State != ReplicaState.Away
                || away.AwayMs < LongAway.TotalMilliseconds
                || (_saidAway.TryGetValue(away.ReplicaId, out var at) && time.GetElapsedTime(at) < AwayInterval))
                continue;
            foreach (var old in _saidAway.Where(s => time.GetElapsedTime(s.Value) >= AwayInterval).Select(static s => s.Key).ToList())
                _saidAway.Remove(old);
            _saidAway[away.ReplicaId] = time.GetTimestamp();
            log.Warning(
                "replica {0} (store {1:x}) has been away for {2} minutes, and {3} tombstones are kept until it returns or a majority of the voters forgets it (kv.replication.forget-after); if it is gone for good, you need not wait: kv forget {0}{4}; writes stored only on that replica then leave the database: if it returns, it sets its data aside and loads a peer's",
                [
                    away.Name,
                    away.ReplicaId,
                    away.AwayMs / 60_000,
                    replica.Data.Tombstones,
                    replica.Administration.Gateway.Length > 0 ? " --at " + replica.Administration.Gateway : "",
                ]);
        }
    }

    private void SuspectSlots(Replica replica)
    {
        var counters = replica.Status.Counters;
        if (counters.SuspectSlotsRepaired > _repaired)
        {
            _repaired = counters.SuspectSlotsRepaired;
            log.Warning(
                "repaired {0} corrupt slots from a peer, correcting or removing {1} entries; {2} suspect slots remain",
                _repaired,
                counters.RottenEntries,
                replica.Status.SuspectSlots.Count);
        }
        var isShared = replica.Status.SuspectSlots.Count > 0 && counters.SuspectSlotsShared > _shared;
        if (isShared && !_isShared)
            log.Error(
                "cannot repair corrupt slots from a peer where they are also suspect; {0} remain, starting with slot {1}",
                replica.Status.SuspectSlots.Count,
                replica.Status.SuspectSlots[0]);
        _isShared |= isShared;
        if (replica.Status.SuspectSlots.Count == 0)
            (_isShared, _shared) = (false, counters.SuspectSlotsShared);
    }
}
