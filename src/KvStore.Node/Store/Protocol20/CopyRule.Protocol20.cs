using KvStore.Core.Replication.Context;
using KvStore.Node.Clients;
using KvStore.Serving.Dispatch;

namespace KvStore.Node.Store;

/// <content>Keeps the log's promise to wait for copies true.</content>
internal sealed partial class CopyRule
{
    // False if the replies need no copy.
    private bool KeepProtocol20Promise(ClientBatch batch, long numberBefore)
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
        return true;
    }

    private bool ReplyAtOnce(bool isWrite)
    {
        if (isWrite && _copies.HasPromise && replica.Ready)
            _copies.EndPromise();
        return false;
    }
}
