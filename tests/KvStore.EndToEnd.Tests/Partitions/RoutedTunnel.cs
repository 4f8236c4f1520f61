using System.Net;
using System.Net.Sockets;
using KvStore.EndToEnd.Tests.Processes;
using StackExchange.Redis;
using StackExchange.Redis.Configuration;

namespace KvStore.EndToEnd.Tests.Partitions;

/// <summary>Connects StackExchange.Redis to a node from that node's own host, whatever is cut.</summary>
internal sealed class RoutedTunnel(RoutedCluster cluster) : Tunnel
{
    public static string EndpointOf(RoutedNode node) => $"{RoutedNetwork.AddressOf(node.Host)}:6100";

    public override ValueTask<EndPoint?> GetSocketConnectEndpointAsync(
        EndPoint endpoint, CancellationToken cancellationToken) => default;

    public override async ValueTask<Stream?> BeforeAuthenticateAsync(
        EndPoint endpoint, ConnectionType connectionType, Socket? socket, CancellationToken cancellationToken) =>
        await cluster.Nodes.Single(node => EndpointOf(node) == endpoint.ToString()).ConnectAsync();
}
