using KvStore.Node.Clients;
using KvStore.Protocol.Resp;

namespace KvStore.Node.Gateway;

/// <summary>The settings and services that the gateway shares with its connections.</summary>
internal sealed record GatewayEnvironment(
    GatewaySettings Settings, RequestLimits Limits, IActorRef Store, ClientRegistry Clients, TimeProvider Time)
{
    /// <summary>Writes the reply of SYNC. The store accepts that command only if the node's owner can export.</summary>
    public Func<Stream, Task>? SendRdb { get; init; }
}
