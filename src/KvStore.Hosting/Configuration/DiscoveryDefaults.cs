using System.Net;
using System.Net.NetworkInformation;
using KvStore.Engine;
using KvStore.Engine.Seam;
using KvStore.Hocon;
using KvStore.Node;

namespace KvStore.Hosting.Configuration;

/// <summary>The defaults that differ with discovery, so that all nodes can have the same configuration.</summary>
internal static class DiscoveryDefaults
{
    private const string Hostname = "akka.remote.dot-netty.tcp.hostname";
    private const string PublicHostname = "akka.remote.dot-netty.tcp.public-hostname";
    private const string DnsMethod = "system-dns";

    /// <summary>The defaults for the user's settings; empty without discovery.</summary>
    /// <param name="chosen">The user's settings.</param>
    /// <param name="machine">The machine's addresses; null to ask the operating system.</param>
    /// <exception cref="HoconException">Other nodes could not discover this one.</exception>
    public static HoconObject For(HoconObject chosen, IEnumerable<IPAddress>? machine = null)
    {
        if (chosen.GetString(DiscoverySettings.NameSetting, null) is not { Length: > 0 })
            return HoconObject.Empty;
        if (ActorEngine.Transport(chosen) != TransportFeatures.Own)
            throw Needs(chosen, $"{TransportFeatures.Setting} = kvstore");
        var path = chosen.GetString(PublicHostname, null) is { Length: > 0 } ? PublicHostname : Hostname;
        var host = chosen.GetString(path, "127.0.0.1");
        if (!IPAddress.TryParse(host, out var bound))
        {
            // A node refuses calls for any address but its own, and DNS lists IP addresses.
            if (chosen.GetString("akka.discovery.method", DnsMethod) == DnsMethod)
                throw Needs(chosen, $"this node's IP address in {path}, not '{host}'");
        }
        else if (bound.Equals(IPAddress.Any) || bound.Equals(IPAddress.IPv6Any))
        {
            IPAddress[] own = [.. ListAddresses(chosen, machine).Where(
                ip => ip.AddressFamily == bound.AddressFamily && !IPAddress.IsLoopback(ip) && !ip.IsIPv6LinkLocal)];
            if (own.Length != 1 || chosen.Find(PublicHostname) is not null)
                throw Needs(chosen, $"{PublicHostname}: choose from [{string.Join<IPAddress>(", ", own)}]");
            return HoconDocument.Parse($"{PublicHostname} = \"{own[0]}\"", "engine.discovery");
        }
        return HoconObject.Empty;
    }

    private static IPAddress[] ListAddresses(HoconObject chosen, IEnumerable<IPAddress>? machine)
    {
        try
        {
            return [.. machine ?? MachineAddresses()];
        }
        catch (NetworkInformationException e)
        {
            throw Needs(chosen, $"{PublicHostname}: this machine's addresses can't be listed ({e.Message})");
        }
    }

    private static IEnumerable<IPAddress> MachineAddresses() => NetworkInterface.GetAllNetworkInterfaces()
        .Where(static card => card.OperationalStatus != OperationalStatus.Down)
        .SelectMany(static card => card.GetIPProperties().UnicastAddresses)
        .Select(static unicast => unicast.Address);

    private static HoconException Needs(HoconObject chosen, string what) =>
        new(chosen.Find(DiscoverySettings.NameSetting)!.Position, $"{DiscoverySettings.NameSetting} needs {what}");
}
