using System.Net.Sockets;
using System.Runtime.Versioning;

namespace KvStore.Hosting.Tests.Access;

/// <summary>The gateway and the client on a Unix socket.</summary>
[SupportedOSPlatform("linux")]
public sealed class UnixSocketTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("kvstore-socket-");

    private string SocketPath => Path.Combine(_folder.FullName, "kv.sock");

    public void Dispose() => _folder.Delete(recursive: true);

    [LinuxTheory]
    [InlineData("transport = epoll, tcp = off", "600", "PONG\n")]
    [InlineData("transport = sockets, unix-socket-mode = 0770, resp-only = on", "770", "+PONG\r\n")]
    public async Task A_node_replaces_a_stale_socket_serves_on_it_and_removes_it(string hocon, string mode, string pong)
    {
        using var stale = Bind();
        await using var node = await StartAsync(hocon);
        await node.WaitUntilReadyAsync();

        File.GetUnixFileMode(SocketPath).ShouldBe((UnixFileMode)Convert.ToInt32(mode, 8));
        (await SendAsync("PING\n"u8.ToArray())).ShouldBe(pong);
        foreach (var text in (string[])[$"unix://{SocketPath}?db=2", $"!{SocketPath},db=2", $"{SocketPath},db=2"])
        {
            await using var kv = new KvClient(KvClientOptions.Parse(text));
            var info = (await kv.ExecuteAsync("CLIENT", "INFO")).ToString();
            info.ShouldContain($"addr={SocketPath}:0 laddr={SocketPath}:0 ");
            info.ShouldContain("flags=U db=2");
        }
        (await SendAsync("CONFIG GET unixsocketperm\n"u8.ToArray())).ShouldContain(mode);
        await node.StopAsync();
        File.Exists(SocketPath).ShouldBeFalse();
    }

    [LinuxTheory]
    [InlineData(true, "another process listens there")]
    [InlineData(false, "is not a socket")]
    public async Task A_live_socket_or_another_file_is_left_alone(bool isSocket, string reason)
    {
        using var live = isSocket ? Bind() : null;
        if (live is null)
            await File.WriteAllTextAsync(SocketPath, "");
        else
            live.Listen();

        (await Should.ThrowAsync<KvNodeException>(() => StartAsync(""))).Message.ShouldContain(reason);

        File.Exists(SocketPath).ShouldBeTrue();
    }

    [LinuxTheory]
    [InlineData("unix-socket-mode = 680", "octal")]
    [InlineData("unix-socket-mode = 4755", "octal")]
    [InlineData("unix-socket = \"\", tcp = off", "no client could connect")]
    public async Task A_wrong_setting_stops_the_start(string hocon, string reason) =>
        (await Should.ThrowAsync<KvNodeException>(() => StartAsync(hocon))).Message.ShouldContain(reason);

    private Task<KvNode> StartAsync(string hocon) => KvNode.StartAsync(
        new() { InMemory = true, Hocon = $"kv.gateway {{ unix-socket = \"{SocketPath}\"\n{hocon} }}" });

    private Socket Bind()
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint(SocketPath));
        return socket;
    }

    private async Task<string> SendAsync(byte[] request)
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(SocketPath));
        using var reader = new StreamReader(new NetworkStream(socket));
        await socket.SendAsync(request);
        socket.Shutdown(SocketShutdown.Send);
        return await reader.ReadToEndAsync();
    }
}
