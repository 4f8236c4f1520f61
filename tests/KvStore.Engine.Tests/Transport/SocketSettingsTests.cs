using System.Net;
using System.Net.Sockets;
using Akka.Remote;

namespace KvStore.Engine.Tests.Transport;

public sealed class SocketSettingsTests
{
    [Theory]
    [InlineData("port = 70000", "tcp.port is 70000")]
    [InlineData("maximum-frame-size = 1k", "tcp.maximum-frame-size is 1024")]
    [InlineData("maximum-message-size = 1k", "tcp.maximum-message-size is 1024")]
    public void A_setting_out_of_its_range_is_refused_with_its_value(string tcp, string reason) =>
        Should.Throw<ConfigurationException>(() => new TestNode(tcp)).Message.ShouldContain(reason);

    [Fact]
    public async Task DotNettys_socket_options_and_timeout_apply_to_both_ends()
    {
        var settings = Read(
            "tcp-keepalive = off, tcp-nodelay = off, send-buffer-size = 4096b, receive-buffer-size = 4096b\n"
            + "connection-timeout = 30s");
        using var listener = TcpStreams.Listen("127.0.0.1", port: 0, backlog: 1);
        var address = new Address("akka.tcp", "test", "127.0.0.1", ((IPEndPoint)listener.LocalEndPoint!).Port);

        await using var outgoing = await TcpStreams.ConnectAsync(address, settings, default);
        var called = await listener.AcceptAsync();
        await using var incoming = await TcpStreams.AcceptAsync(new(called, ownsSocket: true), settings, default);

        (settings.DialTimeout.TotalSeconds, settings.ConnectTimeout.TotalSeconds).ShouldBe((30, 30));
        foreach (var socket in (Socket[])[outgoing.Socket, called])
        {
            socket.NoDelay.ShouldBeFalse();
            socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive).ShouldBe(0);
            // Linux doubles the sizes.
            socket.SendBufferSize.ShouldBeInRange(4096, 8192);
            socket.ReceiveBufferSize.ShouldBeInRange(4096, 8192);
        }
    }

    [Fact]
    public void Akkas_defaults_leave_those_of_the_transport()
    {
        var settings = Read("");

        settings.Socket.ShouldBe(new SocketSettings());
        (settings.DialTimeout.TotalSeconds, settings.ConnectTimeout.TotalSeconds).ShouldBe((2, 5));
    }

    private static TransportSettings Read(string tcp) => Wire.RemoteSettings.Read(
        ConfigurationFactory.ParseString($"akka.remote.dot-netty.tcp {{\n{tcp}\n}}").WithFallback(
            ConfigurationFactory.FromResource<RemoteActorRefProvider>("Akka.Remote.Configuration.Remote.conf")),
        "test",
        uid: 1);
}
