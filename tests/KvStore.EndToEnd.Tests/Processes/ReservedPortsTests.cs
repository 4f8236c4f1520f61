using System.Net;
using System.Net.Sockets;

namespace KvStore.EndToEnd.Tests.Processes;

public sealed class ReservedPortsTests
{
    [LinuxFact]
    public void A_server_can_listen_on_a_reserved_port_and_the_reservation_outlives_it()
    {
        var first = ReservedPorts.NextRange(3);
        foreach (var port in Enumerable.Range(first, 3))
        {
            using (var server = new TcpListener(IPAddress.Loopback, port))
                server.Start();
            ReservedPorts.TryReserve(port).ShouldBeFalse();
        }
    }
}
