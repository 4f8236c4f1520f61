using KvStore.Node.Clients;
using KvStore.Serving.Forwarding.Callee;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Node.Store;

/// <summary>The batch of a connection of another node. It never leaves the store's turn.</summary>
internal sealed class RemoteBatch(RemoteSession remote) : ClientBatch(remote.Commands)
{
    /// <inheritdoc/>
    public override ClientSession Session => remote.Session;

    internal override bool IsForwarded => !remote.IsLocal;

    internal override bool IsCopiedByCaller => remote.IsCopiedByCaller;

    public static RemoteBatch Of(RemoteSession remote) => (RemoteBatch)(remote.Owner ??= new RemoteBatch(remote));

    /// <inheritdoc/>
    public override void OnExecuted(BatchStatus status) => remote.OnExecuted(status);
}
