namespace KvStore.Core.Replication.Membership;

/// <summary>The address at which clients reach a node.</summary>
public static class GatewayAddress
{
    /// <summary>A node that listens on every interface is reached where the other nodes reach it.</summary>
    /// <param name="gateway">Its advertised <c>host:port</c>; empty for none.</param>
    /// <param name="member">Its address in the cluster, with <c>@host:port</c>.</param>
    public static string Of(string gateway, string member)
    {
        ArgumentNullException.ThrowIfNull(gateway);
        ArgumentNullException.ThrowIfNull(member);
        var port = gateway.LastIndexOf(':');
        var (start, end) = (member.IndexOf('@', StringComparison.Ordinal) + 1, member.LastIndexOf(':'));
        return port > 0 && end > start && gateway[..port] is "0.0.0.0" or "[::]"
            ? member[start..end] + gateway[port..]
            : gateway;
    }
}
