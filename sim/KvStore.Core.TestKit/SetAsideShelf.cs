using KvStore.Core.Replication;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.TestKit;

/// <summary>
/// The set-aside backups of one data folder, which outlive its processes. It writes them as a node does, and checks
/// that everything discarded is in one by the time the replica serves again.
/// </summary>
internal sealed class SetAsideShelf
{
    private DiscardedEntries? _discarded;
    private bool _wasComplete;

    /// <summary>Each backup, as the versions of its keys. A deleted key has a minus before its name.</summary>
    public List<Dictionary<string, VersionStamp>> Backups { get; } = [];

    /// <summary>A process has read the folder.</summary>
    public void OnRecovered(Replica replica)
    {
        _wasComplete = replica.Status.IsComplete;
        if (_discarded?.IsResumedBy(replica) == false)
            _discarded = null;
    }

    /// <summary>Called after every turn of the replica.</summary>
    /// <param name="replica">The replica.</param>
    /// <param name="mayWrite">Whether a backup that is due is written in this turn.</param>
    /// <param name="latestClockMs">The latest time that any clock has shown.</param>
    /// <param name="all">The running replicas.</param>
    public void AfterTurn(Replica replica, Func<bool> mayWrite, long latestClockMs, IEnumerable<Replica> all)
    {
        if (_wasComplete && !replica.Status.IsComplete)
        {
            _discarded = new DiscardedEntries(replica);
            if (replica.Persistence.KnowsUnreplicated)
                _discarded.Replicated(version => all.Any(peer => peer.Ready && peer.Status.HasApplied(version)));
        }
        _wasComplete = replica.Status.IsComplete;
        if (replica.Persistence.MustSetAside && mayWrite())
            Write(replica);
        if (!replica.Status.IsComplete || _discarded is null)
            return;
        var lost = _discarded.FindLost(latestClockMs);
        _discarded = null;
        Invariant.Holds(lost is null, () => $"{replica.Incarnation:x} has discarded {lost}");
    }

    private void Write(Replica replica)
    {
        var backup = new Dictionary<string, VersionStamp>(StringComparer.Ordinal);
        DiscardedEntries.Visit(replica, (key, version, _) =>
        {
            if (replica.Persistence.SetsAside(System.Text.Encoding.Latin1.GetBytes(key), version))
                backup[key] = version;
        });
        foreach (var (key, version) in backup)
            _discarded?.Saved(key, version);
        var cursor = 0UL;
        do
            cursor = replica.Persistence.ScanDeletions(cursor, budget: 1_024, new Deletions(backup));
        while (cursor != 0);
        Backups.Add(backup);
        replica.Persistence.CompleteSetAside();
    }

    private sealed class Deletions(Dictionary<string, VersionStamp> backup) : IEntryVisitor
    {
        public void Visit(ReadOnlySpan<byte> key, in EntryView entry) =>
            backup["-" + System.Text.Encoding.Latin1.GetString(key)] = entry.Version;
    }
}
