using KvStore.Core.Replication;
using KvStore.Core.Replication.Writes;

namespace KvStore.Serving.Pipeline.Slices;

/// <summary>
/// The bytes and the time that one run of a batch, or one round of consensus, may take before other clients are served.
/// It is checked between commands, so a run always makes progress. Used on the store's turn.
/// </summary>
internal sealed class BatchBudget(Replica replica)
{
    /// <summary>Several times what a full batch of cheap commands takes, so those do not yield.</summary>
    private const double MaxMicroseconds = 5_000;

    private readonly ReplicaData _data = replica.Data;
    private readonly long _maxBytes = replica.Administration.Settings.BatchBytes;
    private long _spentAtBytes;
    private double _microseconds;

    /// <summary>True once no further command should begin.</summary>
    public bool IsSpent => _microseconds >= MaxMicroseconds || _data.Writes.WrittenBytes >= _spentAtBytes;

    public void Renew() => (_spentAtBytes, _microseconds) = (_data.Writes.WrittenBytes + _maxBytes, 0);

    public void SpendTime(double microseconds) => _microseconds += microseconds;

    /// <summary>Counts bytes that neither a write nor the output has.</summary>
    public void SpendBytes(long bytes) => _spentAtBytes -= bytes;
}
