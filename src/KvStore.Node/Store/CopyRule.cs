using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.MutationStreams;
using KvStore.Node.Clients;
using KvStore.Serving.Dispatch;
using KvStore.Serving.Pipeline;

namespace KvStore.Node.Store;

/// <summary>Tells which batches <c>wait-for-copy</c> applies to, and keeps the log's promise true for them.</summary>
internal sealed class CopyRule(Replica replica)
{
    private readonly CopyWait _copies = replica.CopyWait;
    private readonly KeyReads _reads = new(replica.Data);

    /// <summary>Call it after a run of a batch, before the log is written.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="numberBefore">The replica's last mutation before that run.</param>
    /// <returns>True if its replies must wait for a copy of this node's writes.</returns>
    public bool AfterRun(ClientBatch batch, long numberBefore)
    {
        if (!_copies.MustWait && !_copies.HasPromise && !_copies.IsPromiseOutdated)
            return false;
        if (_copies.Mode == CopyMode.Auto && !batch.Session.HasUsedLeader)
        {
            var isWrite = replica.Status.LastNumber != numberBefore || batch.Commands.HasWrites;
            if (batch.Session.StaysLocal(isWrite))
                return ReplyAtOnce(isWrite);
        }
        if (_copies.IsPromiseOutdated && replica.Ready && !StatusCommands.AreAll(batch.Commands))
            _copies.RenewPromise(numberBefore);
        // The copy of a large write takes long, and reads of other keys need not wait for it.
        return _copies.MustWait
            && !_reads.ShowNothingSince(batch.Commands, batch.Session.Database, _copies.ConfirmedClock);
    }

    private bool ReplyAtOnce(bool isWrite)
    {
        if (isWrite && _copies.HasPromise && replica.Ready)
            _copies.EndPromise();
        return false;
    }
}
