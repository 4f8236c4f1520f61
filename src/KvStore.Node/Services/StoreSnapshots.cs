using KvStore.Commands.Views;
using KvStore.Node.Log;

namespace KvStore.Node.Services;

/// <summary>Answers SAVE and its like from the log. Used on the store's turn.</summary>
internal sealed class StoreSnapshots(NodeInfo nodeInfo, IStoreLog log) : ISnapshots
{
    public bool IsRunning => log.IsSnapshotting;

    public long Completed => log.SnapshotsEnded;

    public string? Failure => log.SnapshotError;

    public long LastSavedAtMs => log.LastSnapshotMs > 0 ? log.LastSnapshotMs : nodeInfo.StartedAtMs;

    public PersistenceInfo Persistence => log.Info;

    public IHistoryFiles? History => log.History;

    public string? Start() => log.StartSnapshot();
}
