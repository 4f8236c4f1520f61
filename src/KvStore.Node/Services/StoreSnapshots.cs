using KvStore.Commands.Views;
using KvStore.Node.Log;
using KvStore.Serving.Views;

namespace KvStore.Node.Services;

/// <summary>Answers SAVE and its like from the log. Used on the store's turn.</summary>
internal sealed class StoreSnapshots(NodeInfo nodeInfo, IStoreLog log, NodeEndpoints endpoints) : ISnapshots
{
    public bool IsRunning => log.IsSnapshotting;

    public long Completed => log.SnapshotsEnded;

    public string? Failure => log.SnapshotError;

    public long LastSavedAtMs => log.LastSnapshotMs > 0 ? log.LastSnapshotMs : nodeInfo.StartedAtMs;

    public PersistenceInfo Persistence => log.Info;

    public IHistoryFiles? History => log.History;

    public IRdbSaves? Rdb => endpoints.Rdb;

    public string? Start() => log.StartSnapshot();
}
