using System.Net;

namespace KvStore.Client;

/// <summary>A node as the cluster lists it. From here, its address may lead to another node or cluster.</summary>
/// <param name="Endpoint">The address that it advertises.</param>
/// <param name="Id">Its answer to <c>KVCLUSTER MYID</c>.</param>
internal sealed record AdvertisedNode(KvEndpoint Endpoint, string Id)
{
    /// <summary>False for a path, and for a loopback address from a node that was reached on another machine.</summary>
    /// <param name="askedAddress">The <see cref="KvConnection.Address"/> of the node that listed it.</param>
    public bool IsUsable(string? askedAddress) =>
        Endpoint.SocketPath is null && (!IsLoopback(Endpoint.Host) || IsOnThisMachine(askedAddress ?? ""));

    private static bool IsOnThisMachine(string address) => Path.IsPathRooted(address)
        || (IPEndPoint.TryParse(address, out var asked) && IPAddress.IsLoopback(asked.Address));

    private static bool IsLoopback(string host) => host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
        || (IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address));
}
