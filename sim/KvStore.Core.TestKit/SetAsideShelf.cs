using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Returning;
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
    public void AfterTurn(Replica replica, Func<bool> mayWrite, long latestClockMs)
    {
        if (_wasComplete && !replica.Status.IsComplete)
            _discarded = replica.Returns.KnowsUnreplicated ? null : new DiscardedEntries(replica);
        _wasComplete = replica.Status.IsComplete;
        if (replica.Returns.MustSetAside && mayWrite())
            Write(replica);
        if (replica.Returns.UnsavedReturn is { } held && mayWrite())
            Write(replica, held);
        if (!replica.Status.IsComplete || _discarded is null)
            return;
        var lost = _discarded.FindLost(latestClockMs);
        _discarded = null;
        Invariant.Holds(lost is null, () => $"{replica.Incarnation:x} has discarded {lost}");
    }

    private void Write(Replica replica)
    {
        var backup = new Dictionary<string, VersionStamp>(StringComparer.Ordinal);
        DiscardedEntries.Visit(replica, (key, version, _) => backup[key] = version);
        foreach (var (key, version) in backup)
            _discarded?.Saved(key, version);
        Backups.Add(backup);
        replica.Returns.CompleteSetAside();
    }

    private void Write(Replica replica, HeldReturn held)
    {
        if (held.Item.Obstacle != MergeObstacle.None)
        {
            Backups.Add(held.Writes.Where(static write => write.Kind != EntryKind.Expired).ToDictionary(
                static write => (write.Kind == EntryKind.Value ? "" : "-") + Encoding.Latin1.GetString(write.Name.Span),
                static write => write.Version,
                StringComparer.Ordinal));
        }
        replica.Returns.Release(held);
    }
}
