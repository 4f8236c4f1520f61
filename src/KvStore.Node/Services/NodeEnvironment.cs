using KvStore.Core.Log;
using KvStore.Engine.Seam;
using KvStore.Node.Clients;
using KvStore.Node.Log;

namespace KvStore.Node.Services;

/// <summary>Everything that a node's store is given from outside.</summary>
/// <param name="Runtime">The actor systems and the membership.</param>
/// <param name="Settings">The node's settings.</param>
/// <param name="Identity">The identity of this process and of its data.</param>
/// <param name="Time">The clock.</param>
/// <param name="Disk">The data folder; null to keep everything in memory.</param>
/// <param name="Clients">The gateway's connections.</param>
/// <param name="Endpoints">Where the node listens, and where the store publishes its status.</param>
public sealed record NodeEnvironment(
    INodeRuntime Runtime,
    NodeSettings Settings,
    NodeIdentity Identity,
    TimeProvider Time,
    IDisk? Disk,
    ClientRegistry Clients,
    NodeEndpoints Endpoints)
{
    /// <summary>The recovery of <see cref="Disk"/>, if it has begun already.</summary>
    internal EarlyRecovery? Recovery { get; init; }
}
