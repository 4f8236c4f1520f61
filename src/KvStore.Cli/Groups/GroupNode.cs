using KvStore.Cli.Arguments;
using KvStore.Client;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Groups;

/// <summary>A node of a group.</summary>
/// <param name="Name">Its name, which another cluster may use too.</param>
/// <param name="Id">Its unique id.</param>
/// <param name="State">As <c>KVSHARDS STATUS</c> reports it.</param>
/// <param name="Gateway">Where it is expected; empty if that is not known.</param>
/// <param name="IsAsked">Whether it is the node that listed the groups.</param>
/// <param name="AskedAddress">The IP address and port at which that node was reached.</param>
internal sealed record GroupNode(
    string Name, string Id, string State, string Gateway, bool IsAsked, string AskedAddress)
{
    private const string Advice =
        "set kv.gateway.advertised-host and kv.gateway.advertised-port on it to an address that kv can reach";

    /// <summary>A member's gateway. If it listens on every interface, the host is that of its peer port.</summary>
    public static string GatewayOf(Reply member)
    {
        var gateway = member.Text("gateway");
        var address = member.Text("address");
        var port = gateway.LastIndexOf(':');
        return port > 0 && gateway[..port] is "0.0.0.0" or "[::]"
            ? address[..address.LastIndexOf(':')] + gateway[port..]
            : gateway;
    }

    /// <summary>Connects, but does not wait for a node that the cluster cannot reach either.</summary>
    /// <exception cref="NoConnectionException">It is unreachable, or its address leads elsewhere.</exception>
    public Task<NodeConnection> ConnectIfReachableAsync(CommandLine line) =>
        State == "unreachable" || Gateway.Length == 0
            ? throw new NoConnectionException("it is unreachable")
            : ConnectAsync(line.Access, line.Timeout);

    /// <summary>Connects, and checks that it is this node that answers.</summary>
    /// <exception cref="NoConnectionException">It does not answer, or its address leads elsewhere.</exception>
    public async Task<NodeConnection> ConnectAsync(AccessOptions access, TimeSpan timeout)
    {
        var endpoint = Endpoint.Take([Gateway], out _) with { Access = access };
        if (!IsAsked && !new AdvertisedNode(new(endpoint.Host, endpoint.Port), Id).IsUsable(AskedAddress))
            throw new NoConnectionException($"{Name} advertises the loopback address {Gateway}: {Advice}");
        var connection = await NodeConnection.OpenAsync(endpoint, timeout);
        try
        {
            var status = await connection.SendAsync("KVSHARDS", "STATUS");
            if (!status.IsError && status.Find("id")?.ToString() == Id)
                return connection;
            var found = status.IsError ? $"the node there does not identify itself ({status})" : "another node answers";
            throw new NoConnectionException($"{Name} is expected at {Gateway}, but {found}: {Advice}");
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }
}
