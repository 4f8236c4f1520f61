using KvStore.Protocol.Resp;
using Microsoft.AspNetCore.Connections;

namespace KvStore.Node.Gateway;

/// <summary>
/// The messages that wait for one connection. Its loop alone writes to the client, so the loop is woken to send them:
/// the read that it awaits, or else its next one, ends without input. That happens on a thread of the pool, since the
/// store must neither send nor be run again from within its own turn.
/// </summary>
internal sealed class ConnectionPushes(ConnectionContext transport, int maxBytes)
    : PushQueue(maxBytes), IThreadPoolWorkItem
{
    private volatile bool _isCutOff;

    /// <inheritdoc/>
    public override void CutOff()
    {
        _isCutOff = true;
        Wake();
    }

    void IThreadPoolWorkItem.Execute()
    {
        if (_isCutOff)
            transport.Abort(new ConnectionAbortedException("Pending messages exceeded kv.limits.subscriber."));
        else
            transport.Transport.Input.CancelPendingRead();
    }

    /// <inheritdoc/>
    protected override void Wake() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
}
